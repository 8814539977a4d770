# shellcheck shell=bash
# Stops the former etcd, and starts the member with its data and its certificates. Goes on where an
# earlier run has ended. Needs what adoption.sh needs, the revision, INITIAL, IDENTITY, RECORD,
# GIVE_BACK, and the paths {SERVER,PEER}_{CRT,KEY}. With PID, it begins the takeover of this process.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/adoption_reports.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sync.sh"

# A link that is found only after the stop would cost the member a restart.
require_no_foreign_links() {
  local path
  for path in "$SERVER_CRT" "$SERVER_KEY" "$PEER_CRT" "$PEER_KEY"; do resolve_path "$path"; done
  [[ "$STARTER" != stack ]] || return 0
  for path in $FILES; do resolve_path "${path%/*}/"; done
  for path in "$KEPT" "$ROOT/data" "$(new_home)/member" "$DATA/member/wal" "$LOG"; do
    resolve_path "$path"
  done
}

# After the stop, only this record says where everything was.
record_former() {
  [[ -d "/proc/$PID" ]] || fault 65 etcd_stopped
  require_no_foreign_links
  # It is from the adoption by an earlier stack, or from a run that was killed before this stage.
  [[ ! -e "$KEPT" ]] || mv -T "$KEPT" "$KEPT-$(date -u +%Y%m%dT%H%M%SZ)"
  install -d -m 0700 "$KEPT" "$KEPT/credentials"
  certificates_in "$SERVER_CRT" | put_file "$KEPT/credentials/server.crt"
  certificates_in "$PEER_CRT" | put_file "$KEPT/credentials/peer.crt"
  (umask 077 && print_file "$SERVER_KEY" >"$KEPT/credentials/server.key")
  (umask 077 && print_file "$PEER_KEY" >"$KEPT/credentials/peer.key")
  [[ "$STARTER" != stack ]] || cp -a "$ROOT"/{identity.json,initial.yml} "$KEPT"
  put_file "$KEPT/member.json" <<<"$RECORD"
  put_file "$KEPT/give-back" <<<"$GIVE_BACK"
  sync -f "$KEPT"
  set_stage begun
}

stop_former() {
  local path
  if [[ "$STARTER" == pod ]]; then
    move_safely "$MANIFESTS/etcd.yaml" "$KEPT/files$MANIFESTS/etcd.yaml"
  elif is_loaded && [[ -e "$(systemctl show -p FragmentPath --value etcd.service)" ]]; then
    systemctl disable --now --quiet etcd.service
  fi
  await_closed_database "$DATA"
  for path in $FILES; do move_safely "$path" "$KEPT/files$path"; done
  put_file "$KEPT/stopped" </dev/null
  sync_files "$KEPT"
}

mount_own_disk() { # HOME OPEN_HOME
  touch "$FSTAB"
  if ! grep -qF "$1 $ROOT/data " "$FSTAB"; then
    { awk 1 "$FSTAB" && echo "$1 $ROOT/data none bind,nofail,x-systemd.requires-mounts-for=$DISK 0 0"; } |
      put_file "$FSTAB"
  fi
  mountpoint -q "$ROOT/data" || mount --no-canonicalize --bind "$2" "$REAL/data"
}

take_data() {
  local home own former
  home=$(new_home)
  open_directory own "$home" create
  chown etcd:etcd "$own"
  chmod 0700 "$own"
  [[ -d "$DATA" ]] || fault 66 not_mounted path="$DATA"
  open_directory former "$DATA"
  if [[ -d "$DATA/member" ]]; then
    move_log "$LOG" "$DATA/member/wal"
    [[ "$home" == "$DATA" ]] || mv -T "$former/member" "$own/member"
  fi
  [[ -d "$home/member" ]] || fault 66 not_mounted path="$DATA"
  # On an empty directory, the former etcd would start as an empty cluster with the same IDs.
  if [[ "$home" != "$DATA" ]]; then
    put_file "$former/member" <<<"The data are in $ROOT/data. This file keeps the former etcd from starting."
  fi
  chown -R etcd:etcd "$own/member"
  [[ -z "$DISK" ]] || mount_own_disk "$home" "$own"
  sync -f "$home"
}

lock
[[ -z "$PID" ]] || record_former
if [[ "$STARTER" != stack ]]; then
  [[ -e "$KEPT/stopped" ]] || stop_former
  take_data
fi
put_file "$ROOT/initial.yml" <<<"$INITIAL"
put_file "$ROOT/identity.json" <<<"$IDENTITY"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
systemctl daemon-reload
systemctl enable --quiet etcd.service
sync -f "$ROOT"
restart_etcd
