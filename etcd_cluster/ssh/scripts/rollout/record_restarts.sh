# shellcheck shell=bash
# Records which MEMBERS must restart. If there are none, deletes the record.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sync.sh"

lock
if [[ -n "$MEMBERS" ]]; then
  put_file "$ROOT/restarts-due" <<<"$MEMBERS"
  sync_files "$ROOT"
else
  rm -f "$ROOT/restarts-due"
fi
