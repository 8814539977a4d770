# shellcheck shell=bash
# Stops the member cleanly; it starts again at the next boot. With PEER_URL, only if the member has
# this peer URL: the host may have been found in an older configuration.
source "$LIBRARY/frozen.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"

lock
[[ -z "${PEER_URL:-}" ]] || grep -qsF "initial-advertise-peer-urls: \"$PEER_URL\"" "$ROOT/initial.yml" ||
  fault 65 other_peer_url url="$PEER_URL"
stop_if_frozen
if is_loaded; then systemctl stop etcd.service; fi
# A VM that is deleted next loses its power without a clean shutdown, but its disks are kept.
sync
