# shellcheck shell=bash
# Stops the former etcd, and starts the member with its data and its certificates. Goes on where an
# earlier run has ended. Needs what adoption.sh needs, the revision, INITIAL, IDENTITY, RECORD,
# GIVE_BACK, and the paths {SERVER,PEER}_{CRT,KEY}. With PID, it begins the takeover of this process.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/adoption_reports.sh"
source "$LIBRARY/locks.sh"

# After the stop, only this record says where everything was.
record_former() {
  [[ -d "/proc/$PID" ]] || fault 65 etcd_stopped
  # It is from the adoption by an earlier stack, or from a run that was killed before this stage.
  [[ ! -e "$KEPT" ]] || mv -T "$KEPT" "$KEPT-$(date -u +%Y%m%dT%H%M%SZ)"
  install -d -m 0700 "$KEPT" "$KEPT/credentials"
  certificates_in "$SERVER_CRT" | put_file "$KEPT/credentials/server.crt"
  certificates_in "$PEER_CRT" | put_file "$KEPT/credentials/peer.crt"
  install -m 0600 "$SERVER_KEY" "$KEPT/credentials/server.key"
  install -m 0600 "$PEER_KEY" "$KEPT/credentials/peer.key"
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
  sync "$KEPT"
}

mount_own_disk() { # HOME
  touch "$FSTAB"
  if ! grep -qF "$1 $ROOT/data " "$FSTAB"; then
    { awk 1 "$FSTAB" && echo "$1 $ROOT/data none bind,nofail,x-systemd.requires-mounts-for=$DISK 0 0"; } |
      put_file "$FSTAB"
  fi
  mountpoint -q "$ROOT/data" || mount --bind "$1" "$ROOT/data"
}

take_data() {
  local home
  home=$(new_home)
  install -d -m 0700 -o etcd -g etcd "$home"
  if [[ -d "$DATA/member" ]]; then
    move_log "$LOG" "$DATA/member/wal"
    [[ "$home" == "$DATA" ]] || mv -T "$DATA/member" "$home/member"
  fi
  [[ -d "$home/member" ]] || fault 66 not_mounted path="$DATA"
  # On an empty directory, the former etcd would start as an empty cluster with the same IDs.
  if [[ "$home" != "$DATA" ]]; then
    put_file "$DATA/member" <<<"The data are in $ROOT/data. This file keeps the former etcd from starting."
  fi
  chown -R etcd:etcd "$home/member"
  [[ -z "$DISK" ]] || mount_own_disk "$home"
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
