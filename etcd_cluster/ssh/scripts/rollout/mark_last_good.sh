# shellcheck shell=bash
# Records the last good file set: a member that is not healthy with a later one is rolled back to
# it. Then deletes what no rollback can need. Needs ROOT, REVISION.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"

# A store that is newer than that of this file set may wait for its rollout, so it stays. `install`
# renews the time of a store that it uses again.
delete_unused_stores() { # KIND NAME_OF_ITS_LINK_IN_A_FILE_SET
  local store used
  [[ -e "$ROOT/proved/$2" ]] || return 0
  used=$(find "$ROOT/revisions/" -mindepth 2 -maxdepth 2 -name "$2" -printf '%l\n')$'\n'
  for store in "$ROOT/$1"/*; do
    [[ "${store##*/}" != restic-* ]] || continue # it belongs to no file set
    [[ -e "$store/.sums" && "$store" -ot "$ROOT/proved/$2" ]] || continue
    [[ "$used" == *"/${store##*/}"?(-former)$'\n'* ]] || rm -rf "$store"
  done
}

lock
put_link "revisions/$REVISION" "$ROOT/proved"
delete_unused_stores releases bin
delete_unused_stores settings settings
delete_unused_stores credentials ssl
