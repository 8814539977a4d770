# shellcheck shell=bash
# Answers requests on descriptor 3. Each has two lines:
#   live, TRANSACTION      runs it on the member ENDPOINT. Tabs stand for the line breaks of
#                          `etcdctl txn`. Prints JSON, or 'error: ' and the reason
#   start, AUTH_SWITCH     serves the snapshot FILE in a sandbox. AUTH_SWITCH is 0, or the offset
#                          of the byte that turns authentication off
#   sandbox, TRANSACTION   runs it there
# An empty line is a heartbeat.
# FILE is empty if no snapshot is needed. The snapshot and the sandbox have all secrets of the
# cluster. They are removed when this run or its connection ends, or after SILENCE seconds without
# a request.
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/sandbox.sh"
source "$LIBRARY/space.sh"

sandbox=etcd-keys-sandbox
directory=${FILE%/*}
network="" options=(--write-out=json --command-timeout=60s)

clean() {
  remove_sandbox "$sandbox"
  rm -rf "$directory"
}

# shellcheck disable=SC2329  # runs in the sandbox
serve_snapshot() { # < SNAPSHOT
  local client=http://127.0.0.1:12379 peer=http://127.0.0.1:12380
  local member=(--name keys --data-dir data --initial-cluster "keys=$peer" --initial-advertise-peer-urls "$peer")
  unset "${!ETCD_@}" "${!ETCDCTL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  # The checksum was compared before authentication was turned off.
  cat >etcd.db && etcdutl snapshot restore etcd.db --skip-hash-check "${member[@]}" || exit 1
  rm etcd.db
  exec etcd "${member[@]}" --unsafe-no-fsync --log-level=error --quota-backend-bytes=$((1 << 40)) \
    --heartbeat-interval=10 --election-timeout=100 --listen-peer-urls "$peer" \
    --listen-client-urls "$client" --advertise-client-urls "$client"
}

in_sandbox() { nsenter --net="$network" "$ETCDCTL" --endpoints=http://127.0.0.1:12379 "$@"; }

is_serving() {
  local process
  process=$(unit_property "$sandbox" MainPID)
  # Until the process is etcd, it may still have the network of the host.
  [[ "$(readlink "/proc/$process/exe")" == */etcd ]] || return 1
  network=/proc/$process/ns/net
  in_sandbox get --command-timeout=1s --keys-only keys >/dev/null 2>&1
}

start_sandbox() { # AUTH_SWITCH
  local size needed why
  size=$(stat -c %s "$FILE")
  needed=$(doubled_beside_data $((2 * size + (256 << 20))) /var/tmp)
  has_space "$needed" /var/tmp ||
    fault 66 no_space_for_snapshot needed="$needed" path="/var/tmp" free="$FREE"
  ((!$1)) || printf '\0' | dd of="$FILE" bs=1 seek="$1" conv=notrunc status=none
  run_beside_member "$sandbox" "$LONGEST" "$size" "$(declare -f serve_snapshot); serve_snapshot" \
    <"$FILE" >"$directory/output" 2>&1 3<&- 5<&- &
  until is_serving; do
    if ! kill -0 $! 2>/dev/null; then
      why=$(sed -E 's/.*"error": ?"([^"]*)".*/\1/' "$directory/output" | grep -vE '^\s|^[a-z./]+.*\(' | tail -n 1)
      fault 66 sandbox_failed output="${why:-it exited without a message. Its limit is half of the available memory}"
    fi
    sleep 0.1
  done
  rm "$FILE"
}

transact() { # COMMAND...
  local errors
  # `read` of the shell would read each byte on its own. `head` may read more than a line, but
  # nothing follows a request before its answer.
  { errors=$(head -n 1 <&3 | tr '\t' '\n' | "$@" txn "${options[@]}" 2>&1 >&4); } 4>&1 && return
  # A line that etcdctl cannot parse would come back in its error, with the value.
  errors=$(sed -n 's/^Error: //p' <<<"$errors" | cut -d'"' -f1 | tail -n 1)
  echo "error: ${errors:-etcdctl has failed}"
}

if [[ "$FILE" ]]; then
  exec 5>"$RUN_DIRECTORY/etcd-keys.lock"
  flock -w 20 5 || fault 75 directory_locked path="$directory"
  trap clean EXIT
  clean # after a crash of the host
  mkdir -m 0700 "$directory"
fi
# Otherwise etcdctl sends at most 2 MiB, whatever the cluster accepts.
[[ "$("$ETCDCTL" options 2>&1; "$ETCDCTL" txn --help 2>&1)" != *--max-request-bytes* ]] ||
  options+=(--max-request-bytes=$((1 << 30)))
echo started
while read -r -t "$SILENCE" -u 3 request; do
  case $request in
    "") continue ;; # nobody reads an answer to it, so the next request would get that one
    live) transact here ;;
    sandbox) transact in_sandbox ;;
    start) read -r -u 3 switch && start_sandbox "$switch" ;;
  esac
  echo .
done
