# shellcheck shell=bash
# At the member ENDPOINT, deletes the KEYS, and revokes each of the LEASES that has a TTL of at most
# LONGEST seconds and has keys, but none below one of the prefixes SPARED. Each list has one entry
# per line.
source "$LIBRARY/locks.sh"
source "$LIBRARY/requests.sh"

delete_key() { ask_etcd del -- "$1" >/dev/null; } # KEY

end_lease() { # ID
  local lease prefix granted='"GrantedTTL" : ([0-9]+)' key=$'\n"Key" : "'
  lease=$(ask_etcd lease timetolive --write-out=fields --keys -- "$1")
  [[ "$lease" =~ $granted ]] && ((BASH_REMATCH[1] <= LONGEST)) || return 0
  [[ "$lease" == *"$key"* ]] || return 0
  while IFS= read -r prefix; do
    prefix=${prefix//\\/\\\\} # etcdctl prints each key as a quoted string of Go
    [[ -z "$prefix" || "$lease" != *"$key${prefix//\"/\\\"}"* ]] || return 0
  done <<<"$SPARED"
  ask_etcd lease revoke -- "$1" >/dev/null
}

run_in_parallel() { # FUNCTION < LINES: calls it with each line
  local batch line process running
  while mapfile -t -n 8 batch && [[ "${batch[*]}" ]]; do
    running=()
    for line in "${batch[@]}"; do
      "$1" "$line" </dev/null &
      running+=($!)
    done
    for process in "${running[@]}"; do wait "$process"; done
  done
}

lock
run_in_parallel delete_key <<<"$KEYS"
run_in_parallel end_lease <<<"$LEASES"
