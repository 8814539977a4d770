# shellcheck shell=bash
# Prepares the host of a member that was added to a running cluster, and starts the member as a learner without data.
# Needs INITIAL, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART.
lock
require_no_data
if [[ -e "$ROOT/data/member" ]]; then # from an earlier start that could not connect to any other member
  if loaded; then systemctl stop etcd.service; fi
  require_no_data
  archive_data
fi
put "$ROOT/initial.yml" <<<"$INITIAL"
activate "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
enable_unit etcd.service
restart
