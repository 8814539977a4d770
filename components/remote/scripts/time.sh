# shellcheck shell=bash
# SERVERS: the time servers for chrony, in one argument. If it is empty, the servers of an earlier
# run are removed. Runs after prepare.sh. Safe to run again.
source "$LIBRARY/packages.sh"
source "$LIBRARY/resume_package.sh"
source "$LIBRARY/time_servers.sh"

servers=$1
shift
configuration=/etc/chrony/chrony.conf unit=chrony.service
TIME_SOURCES=/etc/chrony/sources.d/etcd-cluster.sources

install_chrony() {
  local manager reason
  manager=$(package_manager) ||
    fail "chrony is not installed, and this host has neither apt nor dnf. Install chrony, \
or remove 'time' from the configuration"
  reason=$(install_package chrony) && return
  (($? != PACKAGE_CONFLICT)) ||
    fail "$manager did not install chrony, because $reason. Remove 'time' from the configuration \
to keep this host's time service, or install chrony yourself"
  fail "$manager could not install chrony: $reason. Make the package mirror reachable, \
install chrony yourself, or remove 'time' from the configuration"
}

require_sourcedir() {
  ! grep -qsE "^\s*sourcedir\s+${TIME_SOURCES%/*}/?\s*\$" "$configuration" || return 0
  # Such a chrony would not start with the line.
  [[ "$(chronyd --version)" != *"version "[1-3].* ]] ||
    fail "time.servers needs chrony 4.0 or later. Upgrade chrony, or write the servers into \
$configuration and remove 'time' from the configuration"
  fail "$configuration does not read ${TIME_SOURCES%/*}.
To fix this:
  1. On this host, add the line 'sourcedir ${TIME_SOURCES%/*}' to that file.
  2. On this host, run as root:
       systemctl restart ${unit%.service}
  3. Run the command again.
Or remove 'time' from the configuration."
}

# chrony reads `sourcedir` only when it starts. The restart is left to the administrator, because
# chrony may then step the clock.
require_sources() { # SERVERS
  local known server
  # An address that chrony already has from a name is listed only with -n.
  known=$(chronyc -c -N sources -a && chronyc -c -n sources -a)
  for server in $1; do
    [[ "$known" == *",$server,"* ]] ||
      fail "chrony does not use $server, which is in $TIME_SOURCES.
To fix this:
  1. On this host, run as root:
       systemctl restart ${unit%.service}
  2. Run the command again."
  done
}

# chrony also lists a name that does not resolve. The name server may only be down, so this is no
# error.
warn_of_unknown_names() { # SERVERS
  local server
  for server in $1; do
    [[ "$server" != *:* && "$server" == *[!0-9.]* ]] || continue # an address
    timeout 10 getent hosts "$server" >/dev/null ||
      note "${ERROR_PREFIX}warning: this host cannot resolve the time server $server, so its clock \
may drift. Correct time.servers, or the name servers of this host"
  done
}

add_time_servers() { # SERVERS
  resume_package chrony chronyd
  command -v chronyd >/dev/null || install_chrony
  # Systems other than Debian have these names.
  if [ ! -e "$configuration" ]; then configuration=/etc/chrony.conf unit=chronyd.service; fi
  require_sourcedir
  (umask 022 && mkdir -p "${TIME_SOURCES%/*}")
  # shellcheck disable=SC2086  # a line for each
  printf 'server %s iburst\n' $1 >"$TIME_SOURCES.new"
  chmod 0644 "$TIME_SOURCES.new"
  mv -T "$TIME_SOURCES.new" "$TIME_SOURCES"
  INSTALLED+=("$TIME_SOURCES")
  systemctl enable --now --quiet "$unit"
  # If a condition of the unit is not met, systemctl does not start the unit, and reports no error.
  systemctl is-active --quiet "$unit" ||
    fail "chrony does not run. To see why, run on this host:
  systemctl status ${unit%.service}
A container uses the clock of its host: there, remove 'time' from the configuration"
  chronyc reload sources >/dev/null
  require_sources "$1"
  warn_of_unknown_names "$1"
}

if [ -n "$servers" ]; then add_time_servers "$servers"; else remove_time_servers; fi
