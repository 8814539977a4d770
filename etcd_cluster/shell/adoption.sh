# shellcheck shell=bash
# What the scripts of an adoption share. KEPT has the files of the former etcd. Each function can
# run again after it was interrupted anywhere. The variables describe the former etcd:
#   STARTER   unit, package, pod, or stack: this program, for another stack
#   FILES     what starts and configures it, and its files in the places of this program
#   DATA LOG  its data directory, and the directory of its write-ahead log
#   DISK      the mount point of DATA, if ROOT/data is on another file system
source "$LIBRARY/files.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/sync.sh"
source "$LIBRARY/units.sh"

KEPT=$ROOT/former
FSTAB=${HOSTS%/*}/fstab

set_stage() { # STAGE
  put_file "$KEPT/stage" <<<"$1 $TOKEN"
  sync_files "$KEPT"
}

is_there() { [[ -e "$1" || -L "$1" ]]; } # PATH

# Between two file systems, mv is no rename. So the source goes only after the copy is complete.
move_safely() ( # SOURCE DESTINATION
  local from to name=${1##*/}
  is_there "$1" || return 0
  open_directory from "${1%/*}/"
  open_directory to "${2%/*}/" create
  if ! is_there "$2"; then
    rm -rf "$to/.moving"
    enter_new_directory "$to/.moving"
    cp -aT "$from/$name" copy
    sync -f .
    mv -T copy "$to/${2##*/}"
    sync_files "$to"
  fi
  rm -rf "$to/.moving" "${from:?}/$name"
)

# Prints the directory in which `member` lies after the takeover, on the disk that it is on now.
new_home() {
  if [[ -n "$DISK" ]]; then echo "${DISK%/}/etcd-cluster-data"; else realpath "$ROOT/data"; fi
}

move_log() { # FROM TO
  local from to
  [[ "$1" != "$2" ]] || return 0
  open_directory from "$1"
  open_directory to "$2" create
  chmod go-rwx "$to"
  find "$from/" -maxdepth 1 -name '*.wal' -exec mv -t "$to" {} +
  find "$from/" -maxdepth 1 -name '[01].tmp' -delete
  sync_files "$from" "$to"
}

# etcd has this lock for as long as its database is open.
await_closed_database() { # DATA_DIRECTORY
  [[ -f "$1/member/snap/db" ]] || return 0
  # With a path, flock would create the file that a link names.
  flock --shared --wait "$STOP_SECONDS" 0 <"$1/member/snap/db" ||
    fault 66 database_in_use path="$1/member/snap/db"
}

return_member_data() {
  local home own former member log
  home=$(new_home)
  await_closed_database "$home"
  if [[ -n "$DISK" ]]; then
    if mountpoint -q "$ROOT/data"; then umount "$ROOT/data"; fi
    { grep -vF "$home $ROOT/data " "$FSTAB" || true; } | put_file "$FSTAB"
  fi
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
  [[ "$(readlink "$WRAPPER" || true)" != "$ROOT/current/"* ]] || rm "$WRAPPER"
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

return_to_stack() {
  local running
  put_file "$ROOT/initial.yml" <"$KEPT/initial.yml"
  put_file "$ROOT/identity.json" <"$KEPT/identity.json"
  activate_existing "$FORMER_REVISION"
  put_link "revisions/$FORMER_REVISION" "$ROOT/proved"
  running=$(readlink "/proc/$(systemctl show -p MainPID --value etcd.service)/cwd" || true)
  [[ "${running##*/}" == "$FORMER_REVISION" ]] || restart_etcd
}

# The former etcd gets the data as they are now. A voter with older data would be worse than none.
give_back() {
  set_stage returning
  if [[ "$STARTER" == stack ]]; then return_to_stack; else return_to_starter; fi
  rm "$KEPT/stage"
  sync_files "$KEPT"
  rm -rf "$KEPT"
}
