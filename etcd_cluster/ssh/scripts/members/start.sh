# shellcheck shell=bash
# Starts the member. Waits for it only with WAIT, because etcd is ready only when the cluster has
# quorum.
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"

lock
start_etcd
[[ -z "${WAIT:-}" ]] || await_ready
