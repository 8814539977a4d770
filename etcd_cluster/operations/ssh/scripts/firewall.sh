# shellcheck shell=bash
# Everything on this host that depends on the list of members: a block in HOSTS, the endpoints, and a firewall table
# with its unit. Needs HOSTS_BLOCK, ENDPOINTS, FIREWALL, FIREWALL_SERVICE.
update_firewall() {
  command -v nft >/dev/null || stop_with 66 "nft is not installed: install the package nftables, then run the command again"
  hosts_block "$HOSTS_BLOCK"
  put "$ROOT/endpoints" <<<"$ENDPOINTS"
  put "$ROOT/firewall.nft" <<<"$FIREWALL"
  nft --check --file "$ROOT/firewall.nft" || stop_with 66 "nft rejects $ROOT/firewall.nft. Repair nftables on this host, then run the command again"
  put_unit "$FIREWALL_UNIT" "$FIREWALL_SERVICE"
  after_flush "-nft -f $ROOT/firewall.nft"
  systemctl enable --quiet --no-reload "${FIREWALL_UNIT##*/}"
  has_read_units || systemctl daemon-reload
  # A reload replaces the table in one transaction. A restart would leave the ports open for a moment.
  systemctl reload-or-restart "${FIREWALL_UNIT##*/}"
  nft --stateless list table inet etcd | put "$ROOT/firewall.loaded"
}

# Debian's nftables.service empties the whole ruleset whenever it starts, stops or reloads.
after_flush() { # COMMAND
  mkdir -p "${AFTER_FLUSH%/*}"
  put_unit "$AFTER_FLUSH" "$(printf '# Put here by etcd-cluster\n[Service]\n' && printf "%s=$1\n" ExecStartPost ExecStopPost ExecReload)"
}

put_unit() { # FILE TEXT: a newer file needs a reload of systemd, even if it has the same text
  [[ -e "$1" && "$(<"$1")" == "$2" ]] || put "$1" <<<"$2"
}

# systemd reads a unit when it first needs it. NeedDaemonReload alone does not show every new drop-in.
has_read_units() {
  local known
  known=$(systemctl show -p LoadState -p NeedDaemonReload -p DropInPaths "${FIREWALL_UNIT##*/}" nftables.service)
  [[ "$known" == *LoadState=loaded*LoadState=loaded* && "$known" == *"$AFTER_FLUSH"* && "$known" != *Reload=yes* ]]
}
