# shellcheck shell=bash
# Prints the health of every member in the member list as JSON, checked from this host.
source "$LIBRARY/etcdctl.sh"

[[ -x "$ETCDCTL" ]] || exit 0
# etcdctl fails if one member is not healthy.
here -w json --dial-timeout="${SECONDS_EACH}s" --command-timeout="${SECONDS_EACH}s" \
  endpoint health --cluster 2>/dev/null || true
