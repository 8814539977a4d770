# shellcheck shell=bash
# Rolls back to a file set that still exists; restarts the member if RESTARTED is yes.
# Needs ROOT, UNIT, REVISION, RESTARTED.
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
previous="$ROOT/revisions/$REVISION"
[[ -d "$previous" ]] || fault 66 file_set_deleted
activate_existing "$REVISION"
[[ "$RESTARTED" != yes ]] || restart_etcd
