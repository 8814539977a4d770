# shellcheck shell=bash
# Defragments the database of this member. Needs ENDPOINT, USED in bytes, SECONDS_EACH.
source "$LIBRARY/defragment.sh"
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"

lock
lock_maintenance
defragment "$USED" "$SECONDS_EACH"
