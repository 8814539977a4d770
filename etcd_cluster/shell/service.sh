# shellcheck shell=bash
# Starts and stops etcd.service.
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/forced_cluster.sh"
source "$LIBRARY/frozen.sh"
source "$LIBRARY/units.sh"
source "$LIBRARY/user_namespaces.sh"

is_loaded() { [[ "$(systemctl show -p LoadState --value etcd.service)" == loaded ]]; }

# Saves observations, which take CPU time from the member. Only 5 seconds, because without quorum
# etcd is never ready.
await_ready() { timeout 5 systemctl start etcd.service 2>/dev/null || true; }

# Prints the settings of etcd.service that belong to this host, and not to a revision.
unit_drop_in() {
  # With this setting, the working directory of the process shows the revision that it was started
  # from.
  printf '[Service]\nWorkingDirectory=%s/current\n' "$ROOT"
  has_user_namespaces || echo PrivateUsers=no
}

is_adapted() {
  [[ -e "$UNIT.d/revision.conf" && "$(<"$UNIT.d/revision.conf")" == "$(unit_drop_in)" ]]
}

adapt_unit() { # before etcd starts: the host may have changed since the last start
  mkdir -p "$UNIT.d"
  is_adapted || unit_drop_in | put_file "$UNIT.d/revision.conf"
  [[ "$(systemctl show -p NeedDaemonReload --value etcd.service)" == no ]] ||
    systemctl daemon-reload
}

start_etcd() { # does not wait: etcd is ready only when the cluster has quorum
  require_no_forced_cluster
  stop_if_frozen
  mount_data
  enable_unit etcd.service
  adapt_unit
  systemctl reset-failed etcd.service 2>/dev/null || true
  systemctl start --no-block etcd.service
}

restart_etcd() {
  require_no_forced_cluster
  stop_if_frozen
  systemctl reset-failed etcd.service 2>/dev/null || true
  systemctl restart --no-block etcd.service
  await_ready
}

halt_etcd() { # it does not start at the next boot either
  is_loaded || return 0
  systemctl disable --quiet etcd.service
  stop_if_frozen
  # A leader tries for seconds to move its leadership, although all members stop. Its log is on the
  # disk already.
  if ! timeout 2 systemctl stop etcd.service; then
    systemctl kill --signal=KILL etcd.service || true
    systemctl stop etcd.service
  fi
}
