# shellcheck shell=bash
# Switches to another file set; restarts the member if RESTARTED is yes.
# Needs REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART, RESTARTED.
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
[[ "$RESTARTED" != yes ]] || restart_etcd
