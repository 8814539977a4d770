# shellcheck shell=bash
# Stops the member, and starts the former etcd with its data. Needs what adoption.sh needs.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/locks.sh"

lock
[[ ! -e "$KEPT/stage" ]] || give_back
