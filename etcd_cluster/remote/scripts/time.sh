# shellcheck shell=bash
# SERVERS: the time servers for chrony, in one argument. If it is empty, the servers of an earlier
# run are removed. Runs after prepare.sh. Safe to run again.
source "$LIBRARY/packages.sh"
source "$LIBRARY/time_servers.sh"

servers=$1
shift
configuration=/etc/chrony/chrony.conf unit=chrony.service
TIME_SOURCES=/etc/chrony/sources.d/etcd-cluster.sources

install_chrony() {
  command -v apt-get >/dev/null ||
    fail "chrony is not installed, and this host has no apt. Install chrony, \
or remove 'time' from the configuration"
  local reason
  reason=$(install_package chrony) ||
    fail "apt could not install chrony: $reason. Make the package mirror reachable, \
install chrony yourself, or remove 'time' from the configuration"
}

add_time_servers() { # SERVERS
  command -v chronyd >/dev/null || install_chrony
  # Systems other than Debian have these names.
  if [ ! -e "$configuration" ]; then configuration=/etc/chrony.conf unit=chronyd.service; fi
  grep -qs "^sourcedir ${TIME_SOURCES%/*}\$" "$configuration" ||
    fail "$configuration does not read ${TIME_SOURCES%/*}: add the line 'sourcedir \
${TIME_SOURCES%/*}', or remove 'time' from the configuration"
  install -d -m 0755 "${TIME_SOURCES%/*}"
  # shellcheck disable=SC2086  # a line for each
  printf 'server %s iburst\n' $1 >"$TIME_SOURCES.new"
  chmod 0644 "$TIME_SOURCES.new"
  mv -T "$TIME_SOURCES.new" "$TIME_SOURCES"
  INSTALLED+=("$TIME_SOURCES")
  systemctl enable --now --quiet "$unit"
  # If a condition of the unit is not met, systemctl does not start the unit, and reports no error.
  systemctl is-active --quiet "$unit" ||
    fail "chrony does not run: 'systemctl status ${unit%.service}' shows why. \
A container uses the clock of its host: there, remove 'time' from the configuration"
  chronyc reload sources >/dev/null
}

if [ -n "$servers" ]; then add_time_servers "$servers"; else remove_time_servers; fi
