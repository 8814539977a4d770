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
why=$(check_space "a snapshot needs" "$(with_margin "$SIZE")" "$ROOT/snapshots") ||
  stop_with 66 "$why, for example delete old snapshots, then run the command again"
here --command-timeout="${SECONDS_EACH}s" snapshot save "$file.new" >/dev/null
undamaged "$file.new" ||
  stop_with 66 "the checksum of the new snapshot is wrong. Check the disk and the memory of this \
host, then run the command again"
"$ROOT/current/bin/etcdutl" snapshot status "$file.new" >/dev/null
mv -fT "$file.new" "$file"
sync "$file"
echo "$file"
