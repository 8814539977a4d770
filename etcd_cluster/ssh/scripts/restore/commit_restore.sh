# shellcheck shell=bash
# From here on, the restore cannot be given up. Every host knows this before the first client port
# opens.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sync.sh"

lock
undo="$ROOT/restore/undo"
[[ -e "$undo/state" ]] || exit 0
grep -qxE 'possible|impossible' "$undo/state" || fault 65 abort_begun
put_file "$undo/state" <<<impossible
sync_files "$undo"
