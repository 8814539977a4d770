# shellcheck shell=bash
# Deletes the files of a restore that has not begun.
lock
[[ -e "$ROOT/restore/begun.json" ]] || rm -rf "$ROOT"/data/restored-* "$ROOT/restore"
