# shellcheck shell=bash
# From here on, the restore cannot be given up. Every host knows this before the first client port opens.
lock
undo="$ROOT/restore/undo"
[[ -e "$undo/state" ]] || exit 0
grep -qxE 'possible|impossible' "$undo/state" || stop_with 65 "the restore is being given up"
put "$undo/state" <<<impossible
sync "$undo"
