# shellcheck shell=bash
# The disk of a former etcd's data. `kubeadm reset` empties the data directory of etcd, also when
# etcd is external. So a disk that is mounted there moves to ROOT/data.
source "$LIBRARY/shared_files.sh"
source "$LIBRARY/sync.sh"

FSTAB=${HOSTS%/*}/fstab

# Whether one line of FSTAB mounts a disk at this place, and nothing but etcd uses it there.
is_movable_disk() { # DIRECTORY
  local dependent
  [[ "$(findmnt --noheadings --raw --submounts --output TARGET --mountpoint "$1")" == "$1" ]] || return 1
  [[ "$(awk -v at="$1" '$1 !~ /^#/ && index($0, at) { print $2 }' "$FSTAB" 2>/dev/null)" == "$1" ]] || return 1
  [[ -z "$(find "$1" -mindepth 1 -maxdepth 1 ! -name member ! -name lost+found ! -name '*.db')" ]] || return 1
  for dependent in $(systemctl show --value -p RequiredBy -p BoundBy -- "$1"); do
    [[ "$dependent" == *-fs.target || "$dependent" == etcd.service ]] || return 1
  done
}

move_mount() { # FROM TO
  # shellcheck disable=SC2016  # awk's own variables
  edit_file "$FSTAB" awk -v from="$1" -v to="$2" '$1 !~ /^#/ && $2 == from { $2 = to } 1'
  sync_files "${FSTAB%/*}"
  systemctl daemon-reload
  if mountpoint -q "$1"; then
    mountpoint -q "$2" || mount --bind "$1" "$2"
    umount --lazy "$1" # a shell can still be in that directory
  fi
  # With `nofail`, mount succeeds also without the disk.
  mountpoint -q "$2" || { mount "$2" && mountpoint -q "$2"; } || fault 66 not_mounted path="$2"
}
