# shellcheck shell=bash
# Loads the previous firewall, starts etcd if it ran before the restore, and deletes the files of the
# restore. Needs what firewall.sh needs, for a host that had no firewall.
source "$LIBRARY/firewall.sh"
source "$LIBRARY/forced_cluster.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/restores.sh"
source "$LIBRARY/units.sh"

undo="$ROOT/restore/undo"
lock
grep -qsx returned "$undo/state" || fault 65 previous_data_not_back
require_no_forced_cluster
# shellcheck disable=SC2034  # used by update_firewall
if [[ -e "$undo/firewall.nft" && -e "$undo/endpoints" ]]; then
  FIREWALL=$(<"$undo/firewall.nft")
  ENDPOINTS=$(<"$undo/endpoints")
  HOSTS_BLOCK=$(<"$undo/hosts")
fi
update_firewall
if grep -qx UnitFileState=enabled "$undo/unit"; then enable_unit etcd.service; fi
systemctl reset-failed etcd.service 2>/dev/null || true
if grep -qxE 'ActiveState=(active|activating)' "$undo/unit"; then
  systemctl start --no-block etcd.service
fi
delete_restore
