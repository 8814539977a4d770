# shellcheck shell=bash
# Keeps the rules of `open_firewall` in firewalld and ufw, also in one that is off now. It changes
# only rules with the marks of host_firewall_state.sh. Needs ROOT.
source "$LIBRARY/files.sh"
source "$LIBRARY/host_firewall_facts.sh"
source "$LIBRARY/host_firewall_state.sh"
source "$LIBRARY/hosts_block.sh"

UFW_PROFILES=/etc/ufw/applications.d/etcd-cluster

update_host_firewall() {
  local openings
  ! is_host_firewall_current "$(<"$ROOT/firewall.nft")" || return 0
  openings=$(wanted_openings)
  put_file "$ROOT/firewall.opened" <<<unfinished
  set_openings "$openings"
  host_firewall_state | put_file "$ROOT/firewall.opened"
}

close_host_firewall() {
  [[ -e "$ROOT/firewall.opened" ]] || return 0
  set_openings ''
  rm -f "$ROOT/firewall.opened" "$UFW_PROFILES"
}

set_openings() { # OPENINGS: lines of "PORT SOURCE"
  if type -P firewall-cmd >/dev/null; then set_firewalld_openings "$1"; fi
  if type -P ufw >/dev/null; then set_ufw_openings "$1"; fi
}

firewall_command() { # COMMAND...: prints its output
  local output
  output=$("$@" 2>&1 </dev/null) || fault 66 host_firewall_failed program="$1" output="${output##*$'\n'}"
  printf '%s\n' "$output"
}

lines_without() { # LINES OTHERS
  grep -vxFf <(printf '%s\n\n' "$2") <<<"$1" || true
}

# CRITICAL: no reload. It would delete the rules that others have added without --permanent.
set_firewalld_openings() { # OPENINGS
  local program=firewall-offline-cmd listed zones wanted
  if is_firewalld_running; then program=firewall-cmd; fi
  listed=$(firewall_command "$program" --list-all-zones)
  # Not the sources of OPENINGS: a client can have the address of another interface of this host.
  zones=$(firewalld_zones "$program" "$listed" "$(members_block)")
  wanted=$(rich_rules "$zones" "$1")
  set_rich_rules "$wanted" "$listed" "$program"
  [[ "$program" == firewall-cmd ]] || return 0
  listed=$(firewall_command firewall-cmd --permanent --list-all-zones)
  set_rich_rules "$wanted" "$listed" firewall-cmd --permanent
}

rich_rules() { # ZONES OPENINGS: prints "ZONE RULE", with the rule as firewalld prints it
  local zone port source family
  for zone in $1; do
    while read -r port source && [[ -n "$port" ]]; do
      if [[ "$source" == *:* ]]; then family=ipv6; else family=ipv4; fi
      printf '%s rule %s family="%s" source address="%s" port port="%s" protocol="tcp" accept\n' \
        "$zone" "$RULE_PRIORITY" "$family" "$source" "$port"
    done <<<"$2"
  done
}

set_rich_rules() { # WANTED LISTED COMMAND...
  local own form="^rule $RULE_PRIORITY family=[^ ]+ source address=[^ ]+ port port=[^ ]+ protocol=.tcp. accept$"
  own=$(awk -v form="$form" '/^[^ \t]/ { zone = $1 } { $1 = $1 } $0 ~ form { print zone, $0 }' <<<"$2")
  change_rich_rules add "$(lines_without "$1" "$own")" "${@:3}"
  change_rich_rules remove "$(lines_without "$own" "$1")" "${@:3}"
}

change_rich_rules() { # add|remove RULES COMMAND...
  local zones zone options
  zones=$(cut -d' ' -f1 <<<"$2" | sort -u)
  for zone in $zones; do
    mapfile -t options < <(sed -n "s|^$zone |--$1-rich-rule=|p" <<<"$2")
    firewall_command "${@:3}" --zone="$zone" "${options[@]}" >/dev/null
  done
}

# CRITICAL: rules name a profile, and no port. ufw would replace a rule of the user that has the
# same port and source, also one that denies.
set_ufw_openings() { # OPENINGS
  local own
  own=$({ cat /etc/ufw/user{,6}.rules 2>/dev/null || true; } |
    awk -v profile="$RULE_PROFILE" '/^### tuple ### allow / && $10 == profile $6 { print $6, $9 }')
  printf '%s\n' "$1" "$own" | awk -v profile="$RULE_PROFILE" 'NF && !seen[$1]++ {
    printf "[%s%s]\ntitle=etcd\ndescription=Put here by etcd-cluster\nports=%s/tcp\n\n", profile, $1, $1
  }' | put_file "$UFW_PROFILES"
  change_ufw_rules "$(lines_without "$1" "$own")" allow
  change_ufw_rules "$(lines_without "$own" "$1")" delete allow
}

change_ufw_rules() { # OPENINGS VERB...
  local port source
  while read -r port source && [[ -n "$port" ]]; do
    firewall_command ufw "${@:2}" from "$source" to any app "$RULE_PROFILE$port" >/dev/null
  done <<<"$1"
}
