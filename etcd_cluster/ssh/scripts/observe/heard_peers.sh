# shellcheck shell=bash
# Prints the IDs of the members from which this one receives raft messages within WAIT seconds.
# Changes nothing; needs ROOT.
source "$LIBRARY/metrics.sh"

# The configured port can be that of a pending change.
port=$(sed -n 's|^listen-metrics-urls: "http://127.0.0.1:\([0-9]*\).*|\1|p' "$ROOT/cfg/etcd.yml")

received() {
  read_metrics "$port" | sed -n 's/^etcd_network_peer_received_bytes_total{From="\(.*\)"}/\1/p'
}

before=$(received)
sleep "$WAIT"
[[ -z "$before" ]] || received | { grep -vxF "$before" || true; } | cut -d' ' -f1
