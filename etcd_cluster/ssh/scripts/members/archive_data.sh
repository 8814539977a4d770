# shellcheck shell=bash
# After the member was removed: stops and disables etcd, and archives the data, so that no etcd
# starts with them again. The identity is deleted last: if this script is interrupted, the next run
# still recognises the removed member.
source "$LIBRARY/data.sh"
source "$LIBRARY/frozen.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"

lock
stop_if_frozen
if is_loaded; then systemctl disable --now --quiet etcd.service; fi
# Otherwise, the failures of these data would count for the next ones.
systemctl reset-failed etcd.service 2>/dev/null || true
archive_data
rm -f "$ROOT/initial.yml" "$ROOT/identity.json"
# A VM that is deleted next loses its power without a clean shutdown.
sync
