# shellcheck shell=bash
# Prints the health of every member in the member list as JSON, checked from this host.
[[ -x "$ROOT/current/bin/etcdctl" ]] || exit 0
as_tools
# etcdctl fails if one member is not healthy.
"$ROOT/current/bin/etcdctl" -w json --endpoints="$ENDPOINT" \
  --dial-timeout="${SECONDS_EACH}s" --command-timeout="${SECONDS_EACH}s" "${AS_TOOLS[@]}" endpoint health --cluster 2>/dev/null || true
