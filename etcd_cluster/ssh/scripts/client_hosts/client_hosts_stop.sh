# shellcheck shell=bash
# Stops an API server until client_hosts_start.sh runs. A kubelet that works stops it within GRACE.
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/locks.sh"

lock
[[ ! -f "$MANIFEST" ]] || mv -fT "$MANIFEST" "$STOPPED"
sync -f "$STOPPED"
mapfile -t processes < <(api_servers)
if ! await_end "$GRACE" "${processes[@]}"; then
  signal_api_servers KILL "${processes[@]}"
  await_end 5 "${processes[@]}" || fault 66 api_server_runs
fi
