# shellcheck shell=bash
# Deletes the files of a restore that has not begun.
source "$LIBRARY/locks.sh"

lock
[[ -e "$ROOT/restore/begun.json" ]] || rm -rf "$ROOT"/data/restored-* "$ROOT/restore"
