# shellcheck shell=bash
# Functions that the scripts of a restore share.
halt_etcd() { # it does not start at the next boot either
  loaded || return 0
  systemctl disable --quiet etcd.service
  # A leader tries for seconds to move its leadership, although all members stop. Its log is on the disk already.
  if ! timeout 2 systemctl stop etcd.service; then
    systemctl kill --signal=KILL etcd.service || true
    systemctl stop etcd.service
  fi
}

delete_restore() {
  rm -rf "$ROOT"/data/restored-* "$ROOT"/restore/etcd.db* # first, so that the record stays until they are deleted
  rm -f "$ROOT"/restore/{prepared,begun}.json # without undo/, a record would be that of a restore to finish
  rm -rf "$ROOT/restore"
  sync "$ROOT"
}
