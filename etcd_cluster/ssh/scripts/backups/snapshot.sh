# shellcheck shell=bash
# Keeps a verified snapshot on this host and prints its path. Needs ENDPOINT, NAME, SIZE in bytes,
# SECONDS_EACH.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/snapshots.sh"

save() { as_root --command-timeout="${SECONDS_EACH}s" "$@"; }

lock
keep_snapshot "$ROOT/current/bin/etcdutl"
