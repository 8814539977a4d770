# shellcheck shell=bash
# Records the last good file set: a member that is not healthy with a later one is rolled back to
# it. Needs ROOT, REVISION.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"

lock
put_link "revisions/$REVISION" "$ROOT/proved"
