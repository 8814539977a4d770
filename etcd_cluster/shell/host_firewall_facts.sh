# shellcheck shell=bash
# Reads firewalld and ufw. Changes nothing.

is_firewalld_running() { type -P firewall-cmd >/dev/null && systemctl is-active --quiet firewalld; }

# Prints the zone of the interface that has one of these addresses. Then prints the zones that take
# packets by their source, but none that is only there to block them.
firewalld_zones() { # PROGRAM ZONES ADDRESSES: ZONES is the output of --list-all-zones
  local interface default
  interface=$(ip -o address show |
    awk -v own=" ${3//$'\n'/ } " '{ sub("/.*", "", $4) } index(own, " " $4 " ") && !n++ { print $2 }')
  default=$("$1" --get-default-zone) || return
  awk -v interface="$interface" -v main="$default" '
    /^[^ \t]/ { zone = $1; zones[++count] = zone }
    $1 == "interfaces:" { for (i = 2; i <= NF; i++) if ($i == interface) main = zone }
    $1 == "sources:" && NF > 1 { has_sources[zone] = 1 }
    /^  target: (default|ACCEPT)/ || /^  (services|ports): [^ ]/ { admits[zone] = 1 }
    END {
      print main
      for (i = 1; i <= count; i++)
        if (zones[i] != main && has_sources[zones[i]] && admits[zones[i]]) print zones[i]
    }' <<<"$2"
}

# Prints the facts of those that are on, for preflight/firewall_facts.py.
print_host_firewalls() { # ADDRESS
  local zones
  if is_firewalld_running && zones=$(timeout 20 firewall-cmd --list-all-zones 2>/dev/null); then
    firewalld_zones firewall-cmd "$zones" "$1" | sed 's/^/firewalld_zone /' || true
    sed -n 's/^[^[:space:]]/firewalld zone: &/p; s/^[[:space:]]\+/firewalld /p' <<<"$zones"
    grep -sHoE '<(port|include) [^>]*' {/usr/lib,/etc}/firewalld/services/*.xml |
      sed 's|^[^:]*/|firewalld_service |' || true
  fi
  if type -P ufw >/dev/null && grep -qsi '^ENABLED=.\?yes' /etc/ufw/ufw.conf; then
    timeout 20 ufw status verbose 2>/dev/null | sed -n 's/^Default: /ufw /p' || true
    sed -n 's/^### tuple ### /ufw_rule /p' /etc/ufw/user{,6}.rules 2>/dev/null || true
  fi
}
