# SERVERS: the time servers for chrony, in one argument. If it is empty, the servers of an earlier run are removed. Runs
# after prepare.sh. Safe to run again.
# shellcheck shell=bash
servers=$1
shift
configuration=/etc/chrony/chrony.conf unit=chrony.service sources=/etc/chrony/sources.d/etcd-cluster.sources

install_chrony() {
    command -v apt-get >/dev/null || fail "chrony is not installed, and this host has no apt. Install chrony, or remove 'time' from the configuration"
    local apt=(env DEBIAN_FRONTEND=noninteractive apt-get --quiet --quiet --yes)
    "${apt[@]}" install chrony </dev/null &>/dev/null || { "${apt[@]}" update && "${apt[@]}" install chrony; } </dev/null >/dev/null ||
        fail "apt could not install chrony: make the package mirror reachable, install chrony yourself, or remove 'time' from the configuration"
}

follow() { # SERVERS
    command -v chronyd >/dev/null || install_chrony
    # Systems other than Debian have these names.
    if [ ! -e "$configuration" ]; then configuration=/etc/chrony.conf unit=chronyd.service; fi
    grep -qs "^sourcedir ${sources%/*}\$" "$configuration" ||
        fail "$configuration does not read ${sources%/*}: add the line 'sourcedir ${sources%/*}', or remove 'time' from the configuration"
    install -d -m 0755 "${sources%/*}"
    # shellcheck disable=SC2086  # a line for each
    printf 'server %s iburst\n' $1 >"$sources.new"
    chmod 0644 "$sources.new"
    mv -T "$sources.new" "$sources"
    INSTALLED+=("$sources")
    systemctl enable --now --quiet "$unit"
    # If a condition of the unit is not met, systemctl does not start the unit, and reports no error.
    systemctl is-active --quiet "$unit" ||
        fail "chrony does not run: 'systemctl status ${unit%.service}' shows why. A container uses the clock of its host: there, remove 'time' from the configuration"
    chronyc reload sources >/dev/null
}

follow_none() { # chrony itself stays
    [ -e "$sources" ] || return 0
    rm "$sources"
    chronyc reload sources >/dev/null 2>&1 || true
}

if [ -n "$servers" ]; then follow "$servers"; else follow_none; fi
