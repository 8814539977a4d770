# shellcheck shell=bash
# Prints the size of the member's database in MiB, with a snapshot of the leader that is still being
# received.
find "$ROOT/data/member/snap" -type f -printf '%s\n' 2>/dev/null | {
  bytes=0
  while read -r size; do bytes=$((bytes + size)); done
  echo $((bytes >> 20))
} || true
