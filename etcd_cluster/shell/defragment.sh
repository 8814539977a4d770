# shellcheck shell=bash
# Shared by the timer and by the commands `defrag` and `free-space`. Needs ROOT, and a function
# `here` that runs etcdctl for the member of this host.
source "$LIBRARY/space.sh"

sync_database_directory() {
  # etcd before 3.5.37, 3.6.18 and 3.7.5 does not do this after it has replaced the file. Then a
  # crash can bring the former file back, without the writes since.
  sync "$ROOT/data/member/snap"
}

defragment() { # BYTES_IN_USE SECONDS: prints the reason if it fails
  # etcd writes a second database beside the first one. Meanwhile, its log needs room for two more
  # files.
  local needed answer
  needed=$(($(with_margin "$1") + (128 << 20)))
  check_space "a defragmentation needs" "$needed" "$ROOT/data" || return 1
  if answer=$(here --command-timeout="${2}s" defrag 2>&1); then
    if answer=$(sync_database_directory 2>&1); then
      rm -f "$ROOT/defrag/problem"
      return 0
    fi
    echo "the new database may not be on the disk yet: $answer. Check the disk"
  elif [[ "$answer" == *"deadline exceeded"* ]]; then
    echo "the defragmentation did not end within $2 s, and etcd may still continue it. \
Check the load of the disk"
  else
    echo "etcd reports: ${answer##*$'\n'}. Check the journal of the member"
  fi
  return 1
}
