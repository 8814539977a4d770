# shellcheck shell=bash
# Shared by the timer and by the commands `defrag` and `free-space`. Needs ROOT, and the functions
# `fault` and `here`, which runs etcdctl for the member of this host.
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

sync_database_directory() {
  # etcd before 3.5.37, 3.6.18 and 3.7.5 does not do this after it has replaced the file. Then a
  # crash can bring the former file back, without the writes since.
  sync_files "$ROOT/data/member/snap"
}

defragment() { # BYTES_IN_USE SECONDS
  # etcd writes a second database beside the first one. Meanwhile, its log needs room for two more
  # files.
  local needed answer
  needed=$(($(with_margin "$1") + (128 << 20)))
  has_space "$needed" "$ROOT/data" ||
    fault 66 no_space_for_defrag needed="$needed" path="$ROOT/data" free="$FREE"
  if ! answer=$(here --command-timeout="${2}s" defrag 2>&1); then
    [[ "$answer" != *"deadline exceeded"* ]] || fault 66 defrag_too_slow seconds="$2"
    fault 66 defrag_failed output="${answer##*$'\n'}"
  fi
  answer=$(sync_database_directory 2>&1) || fault 66 defrag_not_synced output="$answer"
  rm -f "$ROOT/defrag/problem" || true
}
