# shellcheck shell=bash
# Prints the source addresses of the connections that arrive at PORT within SECONDS_EACH, even if a
# firewall drops them. FAMILY is ip or ip6. It adds a table that blocks nothing, and deletes it again.

table="inet etcd_sources_$$" type=ipv4_addr
[[ "$FAMILY" == ip ]] || type=ipv6_addr
trap 'nft "delete table $table" 2>/dev/null' EXIT

# The priority puts this chain before those of all usual firewalls.
rules="table $table {
  set seen { type $type; flags dynamic; size 64; }
  chain input {
    type filter hook input priority -140; policy accept;
    iif != lo tcp dport $PORT add @seen { $FAMILY saddr }
  }
}"
nft -f - <<<"$rules"
sleep "$SECONDS_EACH"
nft "list set $table seen" | tr -d '\n' | sed -n 's/.*elements = {\([^}]*\)}.*/\1/p' | tr , ' '
