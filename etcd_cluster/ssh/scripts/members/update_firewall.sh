# shellcheck shell=bash
# Updates the firewall for the current list of members. Does not restart etcd.
# Prints the previous rules.
source "$LIBRARY/firewall.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/units.sh"

lock
mkdir -p "$ROOT"
[[ ! -f "$ROOT/firewall.nft" ]] || cat "$ROOT/firewall.nft"
update_firewall >/dev/null
# In a new cluster, the start of etcd reloads systemd for both units.
enable_unit "${FIREWALL_UNIT##*/}"
