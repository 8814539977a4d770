# shellcheck shell=bash
# Prints the hexadecimal ID of every lease that has keys at the member ENDPOINT. Changes nothing.
# etcdctl describes only one lease per process, so this reads the leases from the keys, PAGE keys at
# a time. If that would save at most FEW requests, it prints all leases instead.
source "$LIBRARY/requests.sh"

# Keys are quoted strings of Go. Only a transaction accepts them, with any byte.
read_field() { # FIELD FIRST END OPTION
  printf '\nget --keys-only %s -- %s %s\n\n\n' "$4" "$2" "$3" | ask_etcd txn --write-out=fields |
    sed -n "s/^\"$1\" : //p"
}

leases_of_keys() { # in decimal, and 0 for a key without a lease
  local first='"\x00"' last end
  while true; do
    last=$(read_field Key "$first" '"\x00"' --limit="$PAGE" | tail -n 1)
    [[ "$last" ]] || return 0
    end=${last%\"}'\x00"'
    # etcd 3.7 omits the leases unless it sorts by value. A sorted request reads its whole range
    # into memory, even with a limit.
    read_field Lease "$first" "$end" --sort-by=VALUE
    first=$end
  done
}

leases=$(ask_etcd lease list | sed -nE '/^-?[0-9a-f]+$/p')
keys=$(ask_etcd get '' --prefix --count-only --write-out=fields | sed -n 's/^"Count" : //p')
if (($(wc -l <<<"$leases") <= FEW + 2 * keys / PAGE)); then
  echo "$leases"
else
  leases_of_keys | sort -u | while read -r id; do
    ((id == 0)) || printf '%s%x\n' "${id//[0-9]/}" "${id#-}" # a client can choose a negative ID
  done
fi
