# shellcheck shell=bash
# DEVICE: the block device of the data directory, which only VMs have. Safe to run again.
source "$LIBRARY/hosts_block.sh"
source "$LIBRARY/labels.sh"
source "$LIBRARY/nftables.sh"

device=$1
shift

if [ -n "$device" ]; then install_nftables; fi

# Purging Debian's package etcd-server deletes the user etcd, maybe while etcd runs. With the former
# IDs, if they are still free, that process keeps the access to its files.
former_id() { # u|g: prints the option for useradd or groupadd
  [ "$(stat -L -c "%${1^^}" /opt/etcd/data 2>/dev/null)" != UNKNOWN ] ||
    stat -L -c "-$1%$1" /opt/etcd/data
}

# shellcheck disable=SC2046  # one option or none
getent group etcd >/dev/null || groupadd --system $(former_id g) etcd
# shellcheck disable=SC2046
getent passwd etcd >/dev/null ||
  useradd --system $(former_id u) --gid etcd --home-dir /opt/etcd/data --no-create-home --shell /usr/sbin/nologin etcd
install -d -m 0755 /opt/etcd /opt/etcd/releases /opt/etcd/settings /opt/etcd/revisions
install -d -m 0750 -o root -g etcd /opt/etcd/credentials

# A member of a release before 0.5.0 gets this file before the next boot can rewrite /etc/hosts.
block=$(hosts_block /etc/hosts)
if [ -n "$block" ] && [ -e /opt/etcd/endpoints ] && [ ! -e /opt/etcd/members ]; then
  (umask 022 && dd of=/opt/etcd/members.copy conv=fsync status=none <<<"$block")
  mv /opt/etcd/members.copy /opt/etcd/members
fi

prepare_volume() {
  [ -b "$device" ] ||
    fail "the data volume $device does not exist. Check the disks of the VM, \
then run the command again"
  # Only an empty device is formatted.
  if ! blkid -p "$device" >/dev/null 2>&1; then
    [ -z "$(wipefs --noheadings "$device")" ] ||
      fail "$device is not empty, but has no file system. If you do not need its content, \
erase it with wipefs, then run the command again"
    mkfs.ext4 -q -m 0 -L etcd-data "$device"
  fi
  # A replaced volume has no file system yet. Without nofail, the machine would then boot into a
  # rescue shell. The last line of the image's file may lack its newline.
  grep -q ' /opt/etcd/data ' /etc/fstab ||
    printf '\n%s\n' "LABEL=etcd-data /opt/etcd/data ext4 noatime,nofail,x-systemd.device-timeout=60s 0 \
2" >>/etc/fstab
  install -d -m 0755 /opt/etcd/data
  systemctl daemon-reload
  mountpoint -q /opt/etcd/data || mount /opt/etcd/data
}

if [ -n "$device" ]; then prepare_volume; fi
install -d -m 0700 -o etcd -g etcd /opt/etcd/data
restore_labels /opt/etcd/data
INSTALLED+=(/opt/etcd/data)
