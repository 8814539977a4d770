# shellcheck shell=bash
# Rolls back to a revision that still exists; restarts the member if RESTARTED is yes.
# Needs ROOT, UNIT, REVISION, RESTARTED.
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
former="$ROOT/revisions/$REVISION"
[[ -d "$former" ]] ||
  stop_with 66 "revision $REVISION does not exist any more. Restore the former configuration, \
then run 'pulumi up'"
activate_existing "$REVISION"
[[ "$RESTARTED" != yes ]] || restart_etcd
