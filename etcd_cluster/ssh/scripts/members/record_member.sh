# shellcheck shell=bash
# Records a healthy member. The identity is written last: if it exists, everything before it is
# complete. Needs ROOT, INITIAL, IDENTITY, and LAST_GOOD: the last good file set; empty if the
# member must switch to another one first.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/sync.sh"

lock
put_file "$ROOT/initial.yml" <<<"$INITIAL"
current=$(readlink "$ROOT/current")
compose_configuration "${current##*/}"
[[ -z "$LAST_GOOD" ]] || put_link "revisions/$LAST_GOOD" "$ROOT/proved"
put_file "$ROOT/identity.json" <<<"$IDENTITY"
sync_files "$ROOT"
