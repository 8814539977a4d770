# shellcheck shell=bash
# Prints the size of the member's database in MiB, with a snapshot of the leader that is still being
# received. etcd extends its database by 16 MiB ahead of the data, so only written blocks count.
find "$ROOT/data/member/snap" -type f -printf '%s %b\n' 2>/dev/null | {
  bytes=0
  while read -r size blocks; do bytes=$((bytes + (size < blocks * 512 ? size : blocks * 512))); done
  echo $((bytes >> 20))
} || true
