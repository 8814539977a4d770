# shellcheck shell=bash
# Removes the timers and files of backups that the configuration had before. The store does not
# change. restic stays beside the releases of etcd: if this run fails later, Pulumi does not upload
# it again. Safe to run again.
source "$LIBRARY/timer_units.sh"
source "$LIBRARY/units.sh"

backup=/opt/etcd/backup units=/etc/systemd/system
# The units of a previous cluster stay if somebody has deleted only /opt/etcd.
for unit in etcd-backup etcd-drill; do
  if [ -e "$backup/bin/check" ] || is_ours "$units/$unit.timer"; then
    remove_timer_units "$units/$unit"
  fi
done
# Without bin/check, the directory belongs to another program.
if [ -e "$backup/bin/check" ]; then
  find "$backup" -mindepth 1 -maxdepth 1 ! -name bin -exec rm -rf {} + # bin/check is the last
  rm -rf "$backup"
fi
