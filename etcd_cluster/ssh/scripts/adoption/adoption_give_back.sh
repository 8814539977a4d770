# shellcheck shell=bash
# Stops the member, and starts the former etcd with its data. Prints 'resumed' if the member runs
# again instead. Needs what adoption_return.sh needs.
source "$LIBRARY/adoption_return.sh"
source "$LIBRARY/locks.sh"

lock
[[ -e "$KEPT/stage" ]] || exit 0
if [[ -d "$OWN" ]]; then # ROOT/former/give-back was interrupted
  try_former
  [[ ! -e "$KEPT" ]] || echo resumed
else # the member has never been healthy with this program
  start_former
  forget_takeover
fi
