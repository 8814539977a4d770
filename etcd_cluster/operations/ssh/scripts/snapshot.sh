# shellcheck shell=bash
# Keeps a verified snapshot on this host and prints its path. A snapshot contains all secrets of the
# cluster. Needs ENDPOINT, NAME, SIZE in bytes, SECONDS_EACH.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/space.sh"

lock
umask 077
mkdir -p "$ROOT/snapshots"
rm -f "$ROOT"/snapshots/*.new{,.part} # from a run that was killed
file="$ROOT/snapshots/$NAME"
trap 'rm -f "$file".new{,.part}' EXIT
needed=$(with_margin "$SIZE")
has_space "$needed" "$ROOT/snapshots" ||
  fault 66 no_space_for_snapshot needed="$needed" path="$ROOT/snapshots" free="$FREE"
here --command-timeout="${SECONDS_EACH}s" snapshot save "$file.new" >/dev/null
undamaged "$file.new" || fault 66 new_snapshot_damaged
"$ROOT/current/bin/etcdutl" snapshot status "$file.new" >/dev/null
mv -fT "$file.new" "$file"
sync "$file"
echo "$file"
