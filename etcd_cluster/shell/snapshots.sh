# shellcheck shell=bash
# Snapshots that stay on this host. A snapshot contains all secrets of the cluster.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

# Saves a snapshot, verifies it, and prints its path. Needs NAME, SIZE in bytes, and a function
# `save`, which runs etcdctl with its arguments.
keep_snapshot() { # ETCDUTL
  local needed
  umask 077
  mkdir -p "$ROOT/snapshots"
  rm -f "$ROOT"/snapshots/*.new{,.part} # from a run that was killed
  file="$ROOT/snapshots/$NAME"
  trap 'rm -f "$file".new{,.part}' EXIT
  needed=$(with_margin "$SIZE")
  if ! has_space "$needed" "$ROOT/snapshots"; then
    ! compgen -G "$ROOT/snapshots/*.db" >/dev/null ||
      fault 66 no_space_next_to_snapshots needed="$needed" path="$ROOT/snapshots" free="$FREE"
    fault 66 no_space_for_snapshot needed="$needed" path="$ROOT/snapshots" free="$FREE"
  fi
  save snapshot save "$file.new" >/dev/null
  undamaged "$file.new" || fault 66 new_snapshot_damaged
  "$1" snapshot status "$file.new" >/dev/null
  mv -fT "$file.new" "$file"
  sync_files "$file"
  echo "$file"
}
