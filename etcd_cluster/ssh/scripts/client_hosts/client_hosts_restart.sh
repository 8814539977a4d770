# shellcheck shell=bash
# Ends these PROCESSES of an API server, as the kubelet would. The kubelet then starts a new one.
# Unlike moving the manifest away and back, this cannot be interrupted halfway. Needs GRACE.
source "$LIBRARY/client_hosts.sh"

read -r -a ending <<<"$PROCESSES"
signal_api_servers TERM "${ending[@]}"
await_end "$GRACE" "${ending[@]}" || signal_api_servers KILL "${ending[@]}"
