# shellcheck shell=bash
# Gives a member back. Needs what adoption.sh and adoption_etcdctl.sh need, and START_SECONDS.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/adoption_etcdctl.sh"
source "$LIBRARY/shared_files.sh"

return_disk() {
  local former
  open_directory former "$DATA"
  [[ ! -f "$former/member" ]] || rm "$former/member"
  move_mount "$REAL/data" "$DATA"
  chown -h "$OWNER" "$DATA"
}

unmount_own_disk() { # HOME
  if mountpoint -q "$ROOT/data"; then umount "$ROOT/data"; fi
  # shellcheck disable=SC2016  # awk's own variable
  edit_file "$FSTAB" awk -v entry="$1 $ROOT/data " '!index($0, entry)'
}

return_member_data() {
  local home own former member log
  home=$(new_home)
  await_closed_database "$home"
  [[ -z "$MOVES_DISK" ]] || return_disk
  [[ -z "$DISK" ]] || unmount_own_disk "$home"
  open_directory former "$DATA"
  if [[ "$home" != "$DATA" && -d "$home/member" ]]; then
    open_directory own "$home"
    rm -f "$former/member"
    mv -T "$own/member" "$former/member"
  fi
  if [[ "$LOG" != "$DATA/member/wal" && -d "$DATA/member/wal" ]]; then
    move_log "$DATA/member/wal" "$LOG"
    open_directory log "$LOG"
    chown -R "$OWNER" "$log/."
    open_directory member "$DATA/member"
    rm -rf "$member/wal"
  fi
  chown -R "$OWNER" "$former/member"
  sync -f "$former"
}

remove_own_unit() {
  local link
  if is_ours "$UNIT"; then
    systemctl disable --now --quiet etcd.service
    rm "$UNIT"
  fi
  rm -rf "$UNIT.d"
  for link in current proved cfg ssl check; do rm -f "$ROOT/$link"; done
  # A read-only /usr must not keep the former etcd from starting.
  [[ "$(readlink "$WRAPPER" || true)" != "$ROOT/current/"* ]] || rm "$WRAPPER" || true
  rm -f "$ROOT"/{identity.json,initial.yml}
}

return_to_starter() {
  local path
  # Without this mark, the former etcd may still run, and nothing has touched its data.
  if [[ -e "$KEPT/stopped" ]]; then
    remove_own_unit
    return_member_data
    rm "$KEPT/stopped"
    sync_files "$KEPT"
  fi
  for path in $FILES; do move_safely "$KEPT/files$path" "$path"; done
  systemctl daemon-reload
  [[ "$STARTER" != pod ]] || return 0
  systemctl reset-failed etcd.service 2>/dev/null || true
  systemctl enable --quiet etcd.service
  systemctl start --no-block etcd.service
}

runs_former_revision() {
  [[ "$(readlink "/proc/$(systemctl show -p MainPID --value etcd.service)/cwd")" == */"$FORMER_REVISION" ]]
}

return_to_stack() {
  put_file "$ROOT/initial.yml" <"$KEPT/initial.yml"
  put_file "$ROOT/identity.json" <"$KEPT/identity.json"
  activate_existing "$FORMER_REVISION"
  put_link "revisions/$FORMER_REVISION" "$ROOT/proved"
  runs_former_revision || restart_etcd
}

# The former etcd gets the data as they are now. A voter with older data would be worse than none.
start_former() {
  set_stage returning
  if [[ "$STARTER" == stack ]]; then return_to_stack; else return_to_starter; fi
}

forget_takeover() {
  rm "$KEPT/stage"
  sync_files "$KEPT"
  rm -rf "$KEPT"
}

# A read needs quorum. etcd checks the rights after that, so a denial shows the same.
is_former_serving() {
  local answer FORMER_ETCDCTL
  [[ "$STARTER" != stack ]] || runs_former_revision || return 1
  FORMER_ETCDCTL=$(compgen -G "$ROOT/releases/*/etcdctl" | tail -n 1) # that of a pod ends with it
  answer=$(ask_former get health --keys-only 2>&1) || [[ "$answer" == *"permission denied"* ]]
}

await() { # COMMAND
  local end=$((SECONDS + START_SECONDS))
  until "$1"; do
    ((SECONDS < end)) || return 1
    sleep 1
  done
}

save_member() {
  local file
  rm -rf "$OWN"
  mkdir "$OWN"
  for file in "$ROOT"/{identity.json,initial.yml,current,proved} "$UNIT.d"; do
    if is_there "$file"; then cp -a "$file" "$OWN"; fi
  done
  sync -f "$OWN"
}

resume_member() {
  set_stage begun # if this is interrupted, `pulumi up` finishes the takeover
  take_from_former
  put_file "$ROOT/initial.yml" <"$OWN/initial.yml"
  put_file "$ROOT/identity.json" <"$OWN/identity.json"
  [[ ! -d "$OWN/${UNIT##*/}.d" ]] || cp -aT "$OWN/${UNIT##*/}.d" "$UNIT.d"
  [[ ! -L "$OWN/proved" ]] || put_link "$(readlink "$OWN/proved")" "$ROOT/proved"
  activate_existing "$(basename "$(readlink "$OWN/current")")"
  start_member
  end_takeover
}

# Afterwards, KEPT exists only if the former etcd has not served.
try_former() {
  start_former & # in a condition, an error would not end the function
  if wait "$!" && await is_former_serving; then
    forget_takeover
  elif [[ -d "$OWN" ]]; then
    resume_member
  else
    set_stage begun
  fi
}
