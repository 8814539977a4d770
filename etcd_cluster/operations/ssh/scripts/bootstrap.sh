# shellcheck shell=bash
# Prepares a host for a new cluster: firewall, initial-* settings and first revision. Starts nothing.
# Needs INITIAL, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART, and what firewall.sh needs.
lock
require_no_data
if loaded; then
  systemctl disable --now --quiet etcd.service
  require_no_data
fi
archive_data
update_firewall
put "$ROOT/initial.yml" <<<"$INITIAL"
activate "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
