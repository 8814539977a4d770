# shellcheck shell=bash
# Prints facts that no health check needs, one word and its value on each line. Changes nothing;
# needs ROOT, UNIT, HELD, ENDPOINT, PORTS and SECONDS_EACH. With WHOLE, it reads every byte of the
# release. With WRITE, it tries a write.
# With METRICS_PORT, it looks whether the member could move its metrics there.
# A part that cannot look prints "unchecked PROBE REASON". state/inspection.py lists the probes.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/checksums.sh"
source "$LIBRARY/journal.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/next_boot.sh"
source "$LIBRARY/stores.sh"

print_lock() { # the kernel lists the locks. An attempt to take the lock could block a run
  local inode
  inode=$(stat -c %i "$HELD" 2>/dev/null || echo none)
  if grep -q "FLOCK .*:$inode " /proc/locks; then echo "held $(<"$HELD")"; fi
}

print_certificates() {
  local directory
  directory=$(realpath -m "$file_set/ssl")
  [[ ! -d "$directory" ]] || print_certificates_in "$directory" ||
    echo "unchecked certificates $directory cannot be read"
}

print_certificates_in() ( # DIRECTORY: reads like `print_file`, but checks the path only once
  change_directory "$1/"
  for file in *.crt; do
    [[ -f "$file" && ! -L "$file" ]] || continue
    printf 'certificate %s ' "${file%.crt}"
    has_failed=""
    dd if="$file" iflag=nofollow,nonblock bs=64K count=64 status=none | base64 -w0 || has_failed=yes
    echo
    [[ -z "$has_failed" ]] || echo "unchecked certificates $1/$file cannot be read"
  done
)

# The quickest check of each store. Only if it fails, `changed_files` finds out what has changed.
is_untouched() { # bin|settings|ssl
  local directory=$file_set/$1 file files=()
  is_complete "$directory" || return 1
  if [[ "$1" != bin ]]; then
    (cd "$directory" && exec sha256sum --status --check .sums 2>/dev/null)
  elif [[ -z "${WHOLE:-}" ]]; then
    # No program can set the time of a change. So only a faulty disk changes a file without it.
    [[ -z "$(exec find "$directory/" -type f -cnewer "$directory/.sums")" ]]
  else
    while read -r _ file; do files+=("$file"); done <"$directory/.sums"
    [[ "$(cd "$directory" && sha256_lines "${files[@]}")" == "$(<"$directory/.sums")" ]]
  fi
}

print_changed() { # FILE
  echo "changed $1"
  [[ -e "$1" ]] || echo "deleted $1"
}

print_changed_files() {
  local store directory file
  for store in bin settings ssl; do
    ! is_untouched "$store" || continue
    sha256sum /dev/null &>/dev/null || echo "unchecked checksums 'sha256sum' fails"
    directory=$(readlink -f "$file_set/$store" || echo "$file_set/$store")
    if [[ ! -e "$directory/.sums" ]]; then
      print_changed "$directory/.sums"
    else
      changed_files "$directory" | while IFS= read -r file; do print_changed "$directory/$file"; done
    fi
  done
  cat "$file_set/settings/etcd.yml" "$ROOT/initial.yml" 2>/dev/null | cmp -s - "$file_set/cfg/etcd.yml" ||
    print_changed "$file_set/cfg/etcd.yml"
  # shellcheck disable=SC2153  # one of the PLACES of script.py
  cmp -s "$file_set/settings/etcd.service" "$UNIT" || print_changed "$UNIT"
  [[ ! -d "$UNIT.d" ]] || find "$UNIT.d" -type f ! -name revision.conf -printf 'changed %p\n'
}

# Edits that `status` does not report: a package may own such a drop-in, and only a run can write
# initial.yml again.
print_other_edits() {
  local file
  for file in {/run,/usr/local/lib,/usr/lib}/systemd/system/etcd.service.d/*.conf; do
    [[ ! -f "$file" ]] || echo "edited $file"
  done
  ! grep -qsvE '^(initial-|#|$)' "$ROOT/initial.yml" || echo "edited $ROOT/initial.yml"
}

read_journal() {
  local seconds=$((3 * SECONDS_EACH))
  timeout "$seconds" journalctl -u etcd.service --no-pager -o short-unix --reverse --since=-1h || case $? in
    124) echo "unchecked journal its last hour is too long to read in $seconds s" ;;
    *) echo "unchecked journal 'journalctl' fails with exit code $?" ;;
  esac
}

print_past() { # for observe/past.py
  local of_systemd='\[1\]: (Start|.*(Main process exited|Failed with result|Scheduled restart))'
  local of_etcd='"level":"(fatal|panic)"|: (panic|fatal error): |"msg":"slow fdatasync"'
  local of_raft=' became leader at term | elected leader |received MsgTimeoutNow'
  if is_journal_discarded; then
    echo "unchecked journal the journal is empty, because journald has Storage=none"
  fi
  # Each kind of line has its own limit, so that a flood of one kind hides no other.
  (read_journal) 2>/dev/null | { grep -E "^unchecked |$of_systemd|$of_etcd|$of_raft" || (($? == 1)); } |
    awk -v raft="$of_raft" '++seen[/^unchecked /, /slow fdatasync/, $0 ~ raft] <= 500 { lines[++count] = $0 }
      END { while (count) print lines[count--] }' | # tac needs room in /tmp
    sed -E 's/,"stacktrace":".*/}/; /^unchecked /!s/^/past /'
}

print_authentication() { # the name in the server certificate is no user
  local -x GOGC=off GOMAXPROCS=1 # as in observe.sh
  is_denied 2 --cert="$file_set/ssl/server.crt" --key="$file_set/ssl/server.key" || return 0
  if is_denied 2; then echo "authentication denied"; else echo "authentication on"; fi
}

# A transaction whose condition is never true changes no key and no revision. But like any write, it
# must pass the quota, the alarms and raft. A client would also try again after an election.
try_write() {
  local -x GOGC=off GOMAXPROCS=1
  local answer key=/etcd-cluster/test
  for _ in 1 2; do
    answer=$(printf 'ver("%s") < "0"\n\nput %s test\n\n\n' "$key" "$key" |
      here --command-timeout="${SECONDS_EACH}s" txn 2>&1) && return
  done
  [[ "$answer" =~ $DENIED ]] || echo "write_error ${answer##*Error: }"
}

print_descriptors() { # PROCESS: how many it has open, and its limit
  local open=("/proc/$1/fd/"*)
  awk -v open="${#open[@]}" '/^Max open files/ { print "descriptors", open, $4 }' "/proc/$1/limits" || true
}

print_metrics_holder() {
  local sockets
  [[ -n "${METRICS_PORT:-}" ]] || return 0
  ! grep -qs "^listen-metrics-urls: .*:${METRICS_PORT}[,\"]" "$file_set/settings/etcd.yml" || return 0
  sockets=$(ss -Hltnp "sport = :$METRICS_PORT") || echo "unchecked metrics_port 'ss' fails"
  # etcd needs the port on 127.0.0.1, and the firewall blocks it on all addresses but loopback.
  awk -F'"' '(/ 127\.0\.0\.1:/ || !/^$| (127\.|\[::1\])/) && $2 != "etcd" {
    print "metrics_holder", ($2 ? $2 : "another program"); exit
  }' <<<"$sockets"
}

print_backup_store() {
  local backup=$ROOT/backup repository unescaped='[#?]|%([^23]|2[^35]|3[^F])'
  [[ -e "$backup/repository" ]] || return 0
  repository=$(<"$backup/repository")
  [[ ! "$backup/settings" -nt "$backup/backup.json" ]] || echo "store untried"
  if [[ "$repository" == /* ]]; then # a mount that has lost its server can hang
    timeout -k 1 2 test -w "$repository/keys" || echo "store unwritable"
  elif [[ "$repository" =~ $unescaped ]]; then # see choose_place in remote/scripts/backup.sh
    echo "store former_path"
  fi
}

print_setup() { # releases before 0.9.0 recorded no digest
  local file=$ROOT/installed.digest
  if [[ -s "$file" ]]; then stat -c "setup %Y $(<"$file")" "$file"; else echo "setup 0 none"; fi
}

count_resent() { # for each peer: its address, and the packets that were sent and sent again
  ss -Htin state established "( sport = :${PORTS#* } or dport = :${PORTS#* } )" | awk '
    function number(name) { return match($0, " " name "[0-9]+") ? substr($0, RSTART + 1, RLENGTH - 1) : "" }
    /^[0-9]/ { peer = $4; sub(/:[0-9]+$/, "", peer); gsub(/[][]/, "", peer) }
    {
      split(number("data_segs_out:"), all, ":"); sent[peer] += all[2]
      split(number("retrans:[0-9]+/"), again, "/"); resent[peer] += again[2]
    }
    END { for (peer in sent) print peer, sent[peer], resent[peer] }'
}

print_lost_packets() { # the counters start with the connection, so only a rise shows a loss now
  local before
  before=$(count_resent | awk '$3 >= 10 && 20 * $3 >= $2') || echo "unchecked lost_packets 'ss' fails"
  [[ -n "$before" ]] || return 0
  sleep 2
  { echo "$before" && echo && count_resent; } | awk '
    !NF { is_later = 1 }
    !is_later { resent[$1] = $3 }
    is_later && $1 in resent && $3 > resent[$1] { printf "resent %s %d\n", $1, 100 * $3 / $2 }'
}

print_lock
[[ -d "$ROOT/current" ]] || exit 0
file_set=$(readlink -f "$ROOT/current")

unit=$(systemctl show -p MainPID -p NRestarts -p ActiveState etcd.service)
if [[ "$unit" =~ MainPID=([1-9][0-9]*) ]]; then
  stat -c 'since %Y' "/proc/${BASH_REMATCH[1]}" || true
  print_descriptors "${BASH_REMATCH[1]}"
fi
if [[ "$unit" =~ NRestarts=([0-9]+) ]]; then echo "restarts ${BASH_REMATCH[1]}"; fi
sed -n 's/^quota-backend-bytes: /quota /p' "$file_set/cfg/etcd.yml" || true
print_certificates
print_changed_files
print_other_edits
print_unreadable_files
print_passing_mount
print_passing_ports
print_metrics_holder
print_backup_store
print_setup
print_past
print_lost_packets 2>/dev/null
if [[ "$unit" == *ActiveState=active* ]]; then print_authentication; fi
[[ -z "${WRITE:-}" ]] || try_write
