# shellcheck shell=bash
# Requests to the member ENDPOINT that end the script with etcd's error if they fail.
source "$LIBRARY/etcdctl.sh"

ask_etcd() { # ARGUMENTS...: a missing lease is no failure, because a lease can expire at any time
  local answer
  answer=$(here --command-timeout=20s "$@" 2>&1) || [[ "$answer" == *"lease not found"* ]] ||
    fault 66 etcd_error output="$(tail -n 1 <<<"$answer" | sed 's/^Error: //')"
  echo "$answer"
}
