# shellcheck shell=bash
# Moves the data of the member aside, and the restored ones into their place. Each line can be done
# already. The identity is written last: if it has the token of the restored cluster, everything
# before it is complete.
# Needs TOKEN, INITIAL, IDENTITY, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART.
source "$LIBRARY/files.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/sync.sh"

lock
restored="$ROOT/data/restored-$TOKEN" previous="$ROOT/data/before-$TOKEN"
[[ -e "$ROOT/restore/begun.json" ]] || fault 65 restore_not_begun
! systemctl is-active --quiet etcd.service || fault 65 started_during_restore
[[ -e "$restored" ]] || fault 65 restored_data_deleted path="$restored"
if [[ -e "$restored/member" ]]; then
  open_directory PREPARED "$(realpath "$ROOT/data")/${restored##*/}"
  if [[ -e "$ROOT/data/member" ]]; then
    [[ ! -e "$previous" ]] || fault 66 previous_data_exist path="$previous"
    mv -T "$ROOT/data/member" "$previous"
  fi
  mv -T "$PREPARED/member" "$ROOT/data/member"
fi
sync_files "$ROOT/data"
put_file "$ROOT/initial.yml" <<<"$INITIAL"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
put_file "$ROOT/identity.json" <<<"$IDENTITY"
sync_files "$ROOT"
rm -rf "$restored"
