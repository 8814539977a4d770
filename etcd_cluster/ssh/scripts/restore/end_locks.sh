# shellcheck shell=bash
# At the member ENDPOINT, deletes the KEYS, and revokes each lease of at most LONGEST seconds that
# has keys, but none below one of the prefixes SPARED. Both lists have an entry in each line.
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"

ask() { # a lease can end by itself at any time
  local answer
  answer=$(here --command-timeout=20s "$@" 2>&1) || [[ "$answer" == *"lease not found"* ]] ||
    fault 66 etcd_error output="$(tail -n 1 <<<"$answer" | sed 's/^Error: //')"
  echo "$answer"
}

end_lease() { # ID
  local lease prefix granted='"GrantedTTL" : ([0-9]+)' key=$'\n"Key" : "'
  lease=$(ask lease timetolive --write-out=fields --keys -- "$1")
  [[ "$lease" =~ $granted ]] && ((BASH_REMATCH[1] <= LONGEST)) || return 0
  [[ "$lease" == *"$key"* ]] || return 0
  while IFS= read -r prefix; do
    prefix=${prefix//\\/\\\\} # etcdctl prints each key as a quoted string of Go
    [[ -z "$prefix" || "$lease" != *"$key${prefix//\"/\\\"}"* ]] || return 0
  done <<<"$SPARED"
  ask lease revoke -- "$1" >/dev/null
}

lock
while IFS= read -r key; do
  [[ -z "$key" ]] || ask del -- "$key" >/dev/null
done <<<"$KEYS"
leases=$(ask lease list | sed -nE '/^-?[0-9a-f]+$/p')
while mapfile -t -n 8 batch && [[ "${batch[*]}" ]]; do
  running=()
  for id in "${batch[@]}"; do
    end_lease "$id" &
    running+=($!)
  done
  for process in "${running[@]}"; do wait "$process"; done
done <<<"$leases"
