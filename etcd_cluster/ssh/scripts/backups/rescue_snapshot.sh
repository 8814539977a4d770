# shellcheck shell=bash
# Saves a snapshot of a member that does not answer, and prints its path. Starts a copy of the data
# as a cluster of one member, in a sandbox without network: the last writes of the previous cluster
# can be missing. The data of the member do not change, and its etcd stops only while they are
# copied. Needs NAME of the member, and SECONDS_EACH.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/forced_cluster.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sandbox.sh"
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

copy="$REAL/data/rescue"
file="$ROOT/snapshots/rescued.db"
sandbox=etcd-rescue-sandbox
stopped=""

clean() {
  [[ ! "$stopped" ]] || systemctl start --no-block etcd.service
  remove_sandbox "$sandbox"
  rm -rf "$copy" "$file.new"
}

require_space() { # DIRECTORY BYTES
  has_space "$2" "$1" ||
    fault 66 no_space_for_copy member="$NAME" needed="$2" path="$1" free="$FREE"
}

copy_data() {
  if [[ "$state" == *ing ]]; then # without quorum, etcd never becomes active
    require_no_forced_cluster
    stopped=yes
    systemctl stop etcd.service
  fi
  enter_new_directory "$copy"
  cp -a --reflink=auto "$ROOT/data/member" .
  chown --reference=member .
  [[ ! "$stopped" ]] || systemctl start --no-block etcd.service
  stopped=""
}

# shellcheck disable=SC2329  # runs in the sandbox
# Starts etcd until it has applied its whole log. Prints the reason if that fails.
start_copy() { # RELEASE NAME DATA
  local client=http://127.0.0.1:12379 peer=http://127.0.0.1:12380 answer
  unset "${!ETCD_@}" "${!ETCDCTL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  "$1/etcd" --name "$2" --data-dir "$3" --force-new-cluster --unsafe-no-fsync --listen-client-urls "$client" \
    --advertise-client-urls "$client" --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --initial-cluster "$2=$peer" >"$3/log" 2>&1 &
  # A cluster with authentication wants a user, but only after it has applied its log.
  until answer=$("$1/etcdctl" --endpoints="$client" get health 2>&1) ||
    [[ "$answer" == *"user name is empty"* ]]; do
    if ! kill -0 $! 2>/dev/null; then
      sed -nE '/"level":"(fatal|panic)"/s/.*"error":"([^"]*)".*/\1/p' "$3/log" | tail -n 1
      exit 1
    fi
    sleep 0.2
  done
  kill $!
  wait $! || true
}

run_copy() {
  local why code=0
  why=$(run_sandbox "$sandbox" "$SECONDS_EACH" "$(declare -f start_copy); start_copy \"\$@\"" User=etcd \
    "ReadWritePaths=$copy" "InaccessiblePaths=$REAL/data/member" -- "$REAL/current/bin" "$NAME" "$copy") || code=$?
  ((code)) || return 0
  ((code != SANDBOX_TIMEOUT)) || fault 66 copy_too_slow member="$NAME" seconds="$SECONDS_EACH"
  ((code != SANDBOX_OUT_OF_MEMORY)) || fault 66 copy_out_of_memory member="$NAME"
  fault 66 copy_failed member="$NAME" output="$why"
}

save() {
  # The database of a member that was stopped is a snapshot without its last 32 bytes, the checksum.
  # `etcdctl snapshot save` would need a user if the cluster has authentication.
  local sum snap why
  open_directory snap "$(realpath "$ROOT/data")/${copy##*/}/member/snap"
  mv -T "$snap/db" "$file.new"
  # The user etcd could have left a link, and root would change the file that it leads to.
  [[ ! -L "$file.new" ]] || fault 66 unreadable_copy member="$NAME" output="it is a symbolic link"
  why=$("$ROOT/current/bin/etcdutl" snapshot status "$file.new" 2>&1) ||
    fault 66 unreadable_copy member="$NAME" output="${why##*$'\n'}"
  sum=$(sha256_of "$file.new")
  # shellcheck disable=SC2001  # two characters at a time
  printf %b "$(sed 's/../\\x&/g' <<<"$sum")" >>"$file.new"
  chown root:root "$file.new"
  chmod 0600 "$file.new"
  sync_files "$file.new"
  mv -fT "$file.new" "$file"
}

lock
state=$(systemctl show -p ActiveState --value etcd.service)
[[ "$state" != active ]] || fault 65 etcd_may_serve member="$NAME"
has_data || fault 65 no_data path="$ROOT/data"
unshare --net true || fault 66 no_namespaces member="$NAME"
trap clean EXIT
clean # after a run that was killed
umask 077
mkdir -p "$ROOT/snapshots"
require_space "$ROOT/data" "$(($(du -sB1 "$ROOT/data/member" | cut -f1) + (128 << 20)))"
require_space "$ROOT/snapshots" "$(stat -c %s "$ROOT/data/member/snap/db")"
copy_data
run_copy
save
echo "$file"
