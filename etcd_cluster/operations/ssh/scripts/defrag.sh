# shellcheck shell=bash
# Defragments the database of this member. Needs ENDPOINT, USED in bytes, SECONDS_EACH.
source "$LIBRARY/defragment.sh"
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"

lock
lock_maintenance
why=$(defragment "$USED" "$SECONDS_EACH") || stop_with 66 "$why, then run the command again"
