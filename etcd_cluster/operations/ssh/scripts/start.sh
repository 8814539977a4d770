# shellcheck shell=bash
# Starts the member. Waits for it only with WAIT, because etcd is ready only when the cluster has quorum.
lock
mount_data
enable_unit etcd.service
adapt_unit
systemctl reset-failed etcd.service 2>/dev/null || true
systemctl start --no-block etcd.service
[[ -z "${WAIT:-}" ]] || await_ready
