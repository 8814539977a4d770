# shellcheck shell=bash
# Everything on this host that depends on the list of members: the file `members`, a block in HOSTS,
# the endpoints, and a firewall table with its unit.
# Needs HOSTS_BLOCK, ENDPOINTS, FIREWALL, FIREWALL_SERVICE.
source "$LIBRARY/files.sh"
source "$LIBRARY/host_firewall.sh"
source "$LIBRARY/hosts_file.sh"

update_firewall() {
  command -v nft >/dev/null || fault 66 no_nft
  replace_hosts_block "$HOSTS_BLOCK"
  put_file "$ROOT/members" <<<"$HOSTS_BLOCK"
  put_file "$ROOT/endpoints" <<<"$ENDPOINTS"
  put_file "$ROOT/firewall.nft" <<<"$FIREWALL"
  nft --check --file "$ROOT/firewall.nft" || fault 66 firewall_rejected path="$ROOT/firewall.nft"
  put_unit "$FIREWALL_UNIT" "$FIREWALL_SERVICE"
  run_after_flush "-nft -f $ROOT/firewall.nft"
  systemctl enable --quiet --no-reload "${FIREWALL_UNIT##*/}"
  has_read_units || systemctl daemon-reload
  # A reload replaces the table in one transaction. A restart would leave the ports open for a
  # moment.
  systemctl reload-or-restart "${FIREWALL_UNIT##*/}"
  nft --stateless list table inet etcd | put_file "$ROOT/firewall.loaded"
  update_host_firewall
}

# Debian's nftables.service empties the whole ruleset whenever it starts, stops or reloads.
run_after_flush() { # COMMAND
  mkdir -p "${AFTER_FLUSH%/*}"
  local commands
  commands=$(printf "%s=$1\n" ExecStartPost ExecStopPost ExecReload)
  put_unit "$AFTER_FLUSH" $'# Put here by etcd-cluster\n[Service]\n'"$commands"
}

put_unit() { # FILE TEXT: a newer file needs a reload of systemd, even if it has the same text
  [[ -e "$1" && "$(<"$1")" == "$2" ]] || put_file "$1" <<<"$2"
}

# systemd reads a unit when it first needs it. NeedDaemonReload alone does not show every new
# drop-in.
has_read_units() {
  local known
  known=$(systemctl show -p LoadState -p NeedDaemonReload -p DropInPaths "${FIREWALL_UNIT##*/}" nftables.service)
  [[ "$known" == *LoadState=loaded*LoadState=loaded* && "$known" == *"$AFTER_FLUSH"* && "$known" != *Reload=yes* ]]
}
