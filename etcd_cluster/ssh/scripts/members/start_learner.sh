# shellcheck shell=bash
# Prepares the host of a member that was added to a running cluster, and starts the member as a
# learner without data. Needs INITIAL, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART.
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/rebuild.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/units.sh"

lock
renew_deleted_mount
require_no_data
# An earlier start that could not connect to any other member leaves this directory.
if [[ -e "$ROOT/data/member" ]]; then
  if is_loaded; then systemctl stop etcd.service; fi
  require_no_data
  archive_data
fi
mark_rebuild
put_file "$ROOT/initial.yml" <<<"$INITIAL"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
enable_unit etcd.service
restart_etcd
