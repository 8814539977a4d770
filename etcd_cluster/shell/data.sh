# shellcheck shell=bash
# The data directory of the member.

has_data() { # without a write-ahead log, the other files have no data of a member
  compgen -G "$ROOT/data/member/wal/*.wal" >/dev/null
}

require_no_data() {
  if has_data || [[ -e "$ROOT/identity.json" ]]; then
    fault 65 unexpected_data path="$ROOT"
  fi
}

missing_mount() { # prints the mount point that the data need, if nothing is mounted there
  local needed
  if findmnt --fstab --mountpoint "$ROOT/data" &>/dev/null && ! mountpoint -q "$REAL/data"; then
    echo "$ROOT/data"
    return
  fi
  # RequiresMountsFor= adds the mount units of the data directory and of its parents.
  for needed in $(systemctl show -p Requires --value etcd.service); do
    if [[ "$needed" == *.mount ]] && ! systemctl is-active --quiet -- "$needed"; then
      systemctl show -p Where --value -- "$needed"
      return
    fi
  done
}

# A bind mount outlives its directory, which `kubeadm reset` can delete. Nothing can be created in
# it then.
renew_deleted_mount() {
  local directory
  grep -qF "//deleted $REAL/data " /proc/self/mountinfo || return 0
  directory=$(findmnt --fstab --noheadings --output SOURCE --mountpoint "$ROOT/data") ||
    fault 66 not_mounted path="$ROOT/data"
  [[ ! -L "$directory" ]] || fault 66 foreign_link path="$directory"
  [[ -d "$directory" ]] || mkdir -m 0700 "$directory" || fault 66 not_mounted path="$ROOT/data"
  chown -h etcd:etcd "$directory"
  umount --lazy "$REAL/data"
  mount "$ROOT/data"
}

# Only then the run reports an error of the mount. Otherwise only the journal shows it.
mount_data() {
  local place output
  renew_deleted_mount
  place=$(missing_mount)
  [[ -n "$place" ]] || return 0
  # With `nofail` in /etc/fstab, mount succeeds also without the disk.
  output=$(mount "$place" 2>&1) || timeout 15 systemctl start "$place" 2>/dev/null || true
  if mountpoint -q "$place"; then return 0; fi
  [[ -n "$output" ]] || fault 66 not_mounted path="$place"
  fault 66 mount_failed path="$place" output="${output%%$'\n'*}"
}

archive_data() { # etcd cannot start with these data again
  [[ ! -e "$ROOT/data/member" ]] ||
    mv -T "$ROOT/data/member" "$ROOT/data/left-$(date -u +%Y%m%dT%H%M%SZ)"
}

print_archives() { # WORD: prints it before each directory of `archive_data`, the oldest one first
  local file
  for file in "$ROOT"/data/left-*Z/snap/db; do
    [[ ! -e "$file" ]] || echo "$1 ${file%/snap/db}"
  done
}

# Whether the host had data before this restore, which are now neither in their place nor beside it.
has_lost_former_data() { # TOKEN
  [[ -e "$ROOT/restore/undo/had_data" && ! -e "$ROOT/data/before-$1" ]] || return 1
  [[ ! -e "$ROOT/data/member" ]] || grep -qsF "\"$1\"" "$ROOT/identity.json"
}
