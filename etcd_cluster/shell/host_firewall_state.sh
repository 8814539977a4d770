# shellcheck shell=bash
# Shows whether the rules of `open_firewall` need an update. Each observation asks this, so it starts
# neither firewall-cmd nor ufw, which are slow. Needs ROOT.

# These two mark a rule as one of this program. A positive priority comes after the usual rules.
RULE_PRIORITY='priority="2379"'
RULE_PROFILE=etcd-cluster-

wanted_openings() { sed -n 's/^# open //p' "$ROOT/firewall.nft"; } # prints "PORT SOURCE"

host_firewall_state() {
  wanted_openings
  {
    grep -sHE "$RULE_PRIORITY|$RULE_PROFILE|^(DefaultZone|ENABLED)=|^ {0,2}<(source|interface) " \
      /etc/firewalld/{firewalld.conf,zones/*.xml} /etc/ufw/{ufw.conf,user.rules,user6.rules} || true
    nft --stateless list table inet firewalld 2>/dev/null |
      sed -n '/chain filter_IN_.*_post /,/^\t}/{/ dport /p}' || true
  } | sort
}

# Without `open_firewall`, former rules stay: members and clients may have no others.
is_host_firewall_current() { # TEXT of firewall.nft
  [[ "$1" == *$'\n# open '* ]] || return 0
  [[ -e "$ROOT/firewall.opened" && "$(<"$ROOT/firewall.opened")" == "$(host_firewall_state)" ]]
}
