# shellcheck shell=bash
# What works now, and would not after the next boot. Each function prints lines for inspect.sh.
source "$LIBRARY/host_firewall_facts.sh"

print_unreadable_files() {
  local as_etcd=(setpriv --reuid=etcd --regid=etcd --clear-groups find -L) found=(-printf 'unreadable %p\n')
  local trial # the exit code of find is also 1 for a file that it cannot read
  trial=$("${as_etcd[@]}" / -maxdepth 0 -printf 'has run' 2>&1) || true
  if [[ "$trial" != *'has run'* ]] && getent passwd etcd >/dev/null; then # a missing user is a finding
    echo "unchecked access 'setpriv' cannot run 'find' as this user${trial:+ (${trial%%$'\n'*})}"
  fi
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
  [[ -e "$REAL/data" ]] || return 0
  if ! read -r kind place < <(findmnt --noheadings --list --output FSTYPE,TARGET --target "$REAL/data"); then
    echo "unchecked mounts 'findmnt' fails"
    return
  fi
  printf -v place %b "$place" # findmnt escapes non-ASCII bytes, as \xc3
  [[ "$place" != / && "$kind" != zfs ]] || return 0 # ZFS keeps its mount points itself
  is_in_fstab "$place" || has_mount_unit "$place" || is_mounted_by_container_manager "$place" ||
    echo "passing_mount $place"
}

# With `open_firewall`, the plan compares the rules.
print_passing_ports() { # needs PORTS
  local now lasting port zone
  type -P firewall-cmd >/dev/null && ! are_rules_in_zone_files && is_firewalld_running || return 0
  if ! now=$(timeout 10 firewall-cmd --list-all-zones) ||
    ! lasting=$(timeout 10 firewall-cmd --permanent --list-all-zones); then
    echo "unchecked firewalld 'firewall-cmd --list-all-zones' fails"
    return
  fi
  now=$(firewalld_openings <<<"$now")
  lasting=$(firewalld_openings <<<"$lasting")
  while read -r port zone; do
    [[ -z "$port" ]] || grep -qxF "$port $zone" <<<"$lasting" || echo "passing_port $port"
  done <<<"$now" | sort -u
}

# Whether a file names each port or range that opens one of PORTS. It saves the slow firewall-cmd.
are_rules_in_zone_files() {
  local ranges range port
  ranges=$(nft list table inet firewalld 2>/dev/null |
    sed -nE 's/.*tcp dport ([0-9-]+)( .*)? accept.*/\1/p' | sort -u) || return 1
  for range in $ranges; do
    for port in $PORTS; do
      ((port < ${range%-*} || port > ${range#*-})) ||
        grep -qs "port=\"$range\"" /etc/firewalld/{zones,policies,services}/*.xml || return 1
    done
  done
}

firewalld_openings() { # < the output of --list-all-zones: prints "PORT ZONE" for those of PORTS
  awk -v ports="$PORTS" '
    BEGIN { split(ports, wanted, " ") }
    /^[^ \t]/ { zone = $1 }
    $1 == "ports:" || $1 == "services:" || ($1 == "rule" && / accept/) {
      gsub(/" protocol="/, "/"); gsub(/[="]/, " ")
      gsub(/etcd-client/, "2379/tcp"); gsub(/etcd-server/, "2380/tcp")
      for (i = 2; i <= NF; i++) {
        if ($i !~ /^[0-9-]+\/tcp$/) continue
        last = split($i, range, "-")
        for (n in wanted)
          if (range[1] + 0 <= wanted[n] && wanted[n] <= range[last] + 0) print wanted[n], zone
      }
    }'
}
