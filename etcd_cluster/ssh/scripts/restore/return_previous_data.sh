# shellcheck shell=bash
# Deletes the restored data, and gives the member its previous data, identity and file set. Each line
# can be done already. Starts nothing. Needs TOKEN.
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/sync.sh"

undo="$ROOT/restore/undo" restored="$ROOT/data/restored-$TOKEN" previous="$ROOT/data/before-$TOKEN"

return_data() {
  # If the host had data and they are not in $previous, they were never moved, or they are back
  # already.
  [[ -e "$previous" || ! -e "$undo/had_data" ]] || return 0
  [[ -e "$restored/member" ]] || rm -rf "$ROOT/data/member"
  [[ ! -e "$previous" ]] || mv -T "$previous" "$ROOT/data/member"
  sync_files "$ROOT/data"
}

# Prints the file set that it named; nothing if there was none, or if it is deleted.
saved_file_set() { # LINK
  local target
  target=$(readlink "$undo/$1") || return 0
  [[ ! -d "$ROOT/$target" ]] || echo "${target##*/}"
}

return_files() {
  local file current last_good
  for file in initial.yml identity.json; do
    if [[ -e "$undo/$file" ]]; then
      put_file "$ROOT/$file" <"$undo/$file"
    else
      rm -f "$ROOT/$file"
    fi
  done
  current=$(saved_file_set current)
  last_good=$(saved_file_set proved)
  if [[ -n "$last_good" ]]; then
    put_link "revisions/$last_good" "$ROOT/proved"
  else
    rm -f "$ROOT/proved"
  fi
  if [[ -n "$current$last_good" && -e "$ROOT/initial.yml" ]]; then
    activate_existing "${current:-$last_good}"
  fi
  sync_files "$ROOT"
}

lock
grep -qsxE 'begun|returned' "$undo/state" || fault 65 abort_not_begun
[[ "$(<"$undo/state")" != returned ]] || exit 0
! systemctl is-active --quiet etcd.service || fault 65 started_during_abort
mount_data
return_data
return_files
put_file "$undo/state" <<<returned
sync_files "$undo"
