# shellcheck shell=bash
# Removes the timers and files of backups that the configuration had before. The store does not
# change. restic stays beside the releases of etcd: if this run fails later, Pulumi does not upload
# it again. Safe to run again.
backup=/opt/etcd/backup units=/etc/systemd/system
# Without bin/check, the directory and such units belong to another program.
if [ -e "$backup/bin/check" ]; then
  systemctl disable --now --quiet etcd-backup.timer etcd-drill.timer || true
  systemctl stop etcd-backup.service etcd-drill.service || true
  rm -f "$units"/etcd-{backup,drill}.{service,timer}
  systemctl daemon-reload
  systemctl reset-failed etcd-backup.service etcd-drill.service 2>/dev/null || true
  find "$backup" -mindepth 1 -maxdepth 1 ! -name bin -exec rm -rf {} + # bin/check is the last
  rm -rf "$backup"
fi
