# shellcheck shell=bash
# What the scripts of an adoption share. KEPT has the files of the former etcd. Each function can
# run again after it was interrupted anywhere. The variables describe the former etcd:
#   STARTER   unit, package, pod, or stack: this program, for another stack
#   FILES     what starts and configures it, and its files in the places of this program
#   DATA LOG  its data directory, and the directory of its write-ahead log
#   DISK      the mount point of DATA, if ROOT/data is on another file system
#   MOVES_DISK  instead of DISK: the disk at DATA gets the mount point ROOT/data
source "$LIBRARY/adoption_disk.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/shared_files.sh"
source "$LIBRARY/sync.sh"
source "$LIBRARY/units.sh"

KEPT=$ROOT/former
OWN=$KEPT/own # while a member is given back by hand: the files with which it has run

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
  local entry="$1 $ROOT/data none bind,nofail,x-systemd.requires-mounts-for=$DISK 0 0"
  grep -qsF "$1 $ROOT/data " "$FSTAB" ||
    edit_file "$FSTAB" awk -v added="$entry" '{ print } END { print added }'
  mountpoint -q "$ROOT/data" || mount --no-canonicalize --bind "$2" "$REAL/data"
}

take_disk() {
  local former
  move_mount "$DATA" "$REAL/data"
  open_directory former "$DATA"
  # The disk can have hidden older data, from before they were copied to it.
  [[ ! -d "$DATA/member" ]] || mv -T "$former/member" "$former/hidden-$(date -u +%Y%m%dT%H%M%SZ)"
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

take_from_former() {
  [[ "$STARTER" != stack ]] || return 0
  [[ -e "$KEPT/stopped" ]] || stop_former
  [[ -z "$MOVES_DISK" ]] || take_disk
  take_data
}

start_member() {
  systemctl daemon-reload
  systemctl enable --quiet etcd.service
  sync -f "$ROOT"
  restart_etcd
}

end_takeover() {
  set_stage taken
  rm -rf "$OWN"
}
