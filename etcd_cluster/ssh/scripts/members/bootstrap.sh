# shellcheck shell=bash
# Prepares a host for a new cluster: firewall, initial-* settings and first file set. Starts
# nothing.
# Needs INITIAL, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART, and what firewall.sh needs.
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/firewall.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/rebuild.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
require_no_data
if is_loaded; then
  systemctl disable --now --quiet etcd.service
  require_no_data
fi
archive_data
update_firewall
mark_rebuild
put_file "$ROOT/initial.yml" <<<"$INITIAL"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
