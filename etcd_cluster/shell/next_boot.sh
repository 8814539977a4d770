# shellcheck shell=bash
# What works now, and would not after the next boot. Each function prints lines for inspect.sh.
source "$LIBRARY/host_firewall_facts.sh"

print_unreadable_files() {
  local as_etcd=(setpriv --reuid=etcd --regid=etcd --clear-groups find -L) found=(-printf 'unreadable %p\n')
  {
    "${as_etcd[@]}" "$ROOT"/{cfg/etcd.yml,ssl/{{client,peer}-ca.crt,{server,peer}.{crt,key}}} ! -readable "${found[@]}"
    "${as_etcd[@]}" "$ROOT"/current/{bin/etcd,settings/guard} ! -executable "${found[@]}"
    # -writable would blame the files for a read-only disk.
    "${as_etcd[@]}" "$ROOT"/data/member{,/snap{,/db},/wal{,/*.wal}} -maxdepth 0 \
      \( ! -readable -o ! -user etcd -o ! -perm -u+w \) "${found[@]}"
  } 2>/dev/null || true
}

is_in_fstab() { # MOUNT_POINT: and the device of its line exists
  local device
  device=$(findmnt --fstab --evaluate --noheadings --first-only --output SOURCE --mountpoint "$1") || return 1
  [[ -n "$device" && ! "$device" =~ ^(PART)?(UUID|LABEL)= && ("$device" != /dev/* || -e "$device") ]]
}

has_mount_unit() { # MOUNT_POINT: RequiresMountsFor= starts it, also if it is not enabled
  local unit
  unit=$(systemctl show -p FragmentPath -p SourcePath -- "$1")
  [[ "$unit" == *FragmentPath=/* && "$unit" != *SourcePath=/etc/fstab* ]] || return 1
  [[ ! "$unit" =~ FragmentPath=/run/systemd/(transient|system)/ ]]
}

is_mounted_by_container_manager() { # MOUNT_POINT: then it is older than the first target
  local time=(systemctl show -p ActiveEnterTimestampMonotonic --value --)
  systemd-detect-virt --quiet --container && (($("${time[@]}" "$1") <= $("${time[@]}" local-fs.target)))
}

print_passing_mount() {
  local kind place
  read -r kind place < <(findmnt --noheadings --list --output FSTYPE,TARGET --target "$REAL/data" 2>/dev/null) || return 0
  [[ "$place" != / && "$kind" != zfs ]] || return 0 # ZFS keeps its mount points itself
  is_in_fstab "$place" || has_mount_unit "$place" || is_mounted_by_container_manager "$place" ||
    echo "passing_mount $place"
}

# firewall-cmd is slow, so it runs only if firewalld has a rule for a port that no zone file names.
# With `open_firewall`, the plan compares the rules.
print_passing_ports() { # needs PORTS
  local rules port zones=(/etc/firewalld/{zones,policies,services}/*.xml) passing=()
  rules=$(nft list table inet firewalld 2>/dev/null) || return 0
  for port in $PORTS; do
    if grep -qE "tcp dport $port( .*)? accept" <<<"$rules" && ! grep -qs "port=\"$port\"" "${zones[@]}"; then
      passing+=("$port")
    fi
  done
  ((${#passing[@]})) && is_firewalld_running || return 0
  # A service of the distribution, such as etcd-client, can have the port.
  [[ "$(firewalld_openings)" == "$(firewalld_openings --permanent)" ]] || printf 'passing_port %s\n' "${passing[@]}"
}

firewalld_openings() { # [--permanent]: those that can be for etcd
  timeout 10 firewall-cmd "$@" --list-all-zones 2>/dev/null | grep -oE "etcd-[a-z]+|\b(${PORTS// /|})\b" | sort || true
}
