# shellcheck shell=bash
# Runs etcdctl for one change, at the member ENDPOINT. ARGUMENTS are separated by spaces and contain none.
lock
as_tools
read -ra words <<<"$ARGUMENTS"
"$ROOT/current/bin/etcdctl" --endpoints="$ENDPOINT" --dial-timeout=2s --command-timeout=10s \
  "${AS_TOOLS[@]}" "${words[@]}"
