# shellcheck shell=bash
# Writes KEY at the member ENDPOINT, reads it and deletes it, as a client does. Fails with the error
# of etcd.
source "$LIBRARY/etcdctl.sh"

ask() {
  local answer
  answer=$(here --command-timeout=20s "$@" 2>&1) ||
    fault 66 etcd_error output="$(tail -n 1 <<<"$answer" | sed 's/^Error: //')"
  echo "$answer"
}

value=written-$RANDOM$RANDOM
ask put "$KEY" "$value" >/dev/null
read=$(ask get "$KEY" --print-value-only)
[[ "$read" == *"$value"* ]] || fault 66 wrong_read
ask del "$KEY" >/dev/null
