# shellcheck shell=bash
# Keeps a verified snapshot on this host and prints its path. A snapshot contains all secrets of the cluster. Needs
# ENDPOINT, NAME, SIZE in bytes, SECONDS_EACH, and checksum.sh.
lock
umask 077
mkdir -p "$ROOT/snapshots"
rm -f "$ROOT"/snapshots/*.new{,.part} # from a run that was killed
file="$ROOT/snapshots/$NAME"
trap 'rm -f "$file".new{,.part}' EXIT
free=$(df -B1 --output=avail "$ROOT/snapshots" | tail -n 1)
needed=$((SIZE + (SIZE >> 3)))
((free > needed)) ||
  stop_with 66 "a snapshot needs $((needed >> 20)) MiB in $ROOT/snapshots, but only $((free >> 20)) MiB are free. \
Free up space, for example delete old snapshots, then run the command again"
here --command-timeout="${SECONDS_EACH}s" snapshot save "$file.new" >/dev/null
undamaged "$file.new" ||
  stop_with 66 "the checksum of the new snapshot is wrong. Check the disk and the memory of this host, then run the command again"
"$ROOT/current/bin/etcdutl" snapshot status "$file.new" >/dev/null
mv -fT "$file.new" "$file"
sync "$file"
echo "$file"
