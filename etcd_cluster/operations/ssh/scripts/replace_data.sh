# shellcheck shell=bash
# Moves the data of the member aside, and the restored ones into their place. Each line can be done
# already. The identity is written last: if it has the token of the restored cluster, everything
# before it is complete.
# Needs TOKEN, INITIAL, IDENTITY, REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"

lock
restored="$ROOT/data/restored-$TOKEN" former="$ROOT/data/before-$TOKEN"
[[ -e "$ROOT/restore/begun.json" ]] || stop_with 65 "no restore has begun on this host"
! systemctl is-active --quiet etcd.service || stop_with 65 "etcd was started during the restore"
[[ -e "$restored" ]] || stop_with 65 "$restored does not exist any more"
if [[ -e "$restored/member" ]]; then
  if [[ -e "$ROOT/data/member" ]]; then
    [[ ! -e "$former" ]] ||
      stop_with 66 "$former exists already. Move it away, then run the command again"
    mv -T "$ROOT/data/member" "$former"
  fi
  mv -T "$restored/member" "$ROOT/data/member"
fi
sync "$ROOT/data"
put_file "$ROOT/initial.yml" <<<"$INITIAL"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
put_file "$ROOT/identity.json" <<<"$IDENTITY"
sync "$ROOT"
rm -rf "$restored"
