# shellcheck shell=bash
# Prints facts that no health check needs, one word and its value on each line. Changes nothing;
# needs ROOT, UNIT, HELD, ENDPOINT and PORTS. With WHOLE, it reads every byte of the release.
# With METRICS_PORT, it looks whether the member could move its metrics there.
# A part that cannot look prints "unchecked PROBE REASON". state/inspection.py lists the probes.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/next_boot.sh"
source "$LIBRARY/stores.sh"

print_lock() { # the kernel lists the locks. An attempt to take the lock could block a run
  local inode
  inode=$(stat -c %i "$HELD" 2>/dev/null || echo none)
  if grep -q "FLOCK .*:$inode " /proc/locks; then echo "held $(<"$HELD")"; fi
}

print_certificates() {
  local directory file name text
  directory=$(realpath -m "$file_set/ssl")
  for file in "$directory"/*.crt; do
    [[ -f "$file" && ! -L "$file" ]] || continue
    name=${file##*/}
    text=$(print_file "$file" | base64 -w0) || echo "unchecked certificates $file cannot be read"
    echo "certificate ${name%.crt} $text"
  done
}

# No program can set the time of a change. So only a faulty disk changes a file without it.
is_untouched() { # STORE
  [[ -z "${WHOLE:-}" ]] && is_complete "$1" && [[ -z "$(find "$1/" -type f -cnewer "$1/.sums")" ]]
}

print_changed_files() {
  local store directory file
  sha256sum /dev/null &>/dev/null || echo "unchecked checksums 'sha256sum' fails"
  for store in bin settings ssl; do
    directory=$(readlink -f "$file_set/$store" || echo "$file_set/$store")
    if [[ ! -e "$directory/.sums" ]]; then
      echo "changed $directory/.sums"
    elif [[ "$store" != bin ]] || ! is_untouched "$directory"; then
      changed_files "$directory" | while IFS= read -r file; do echo "changed $directory/$file"; done
    fi
  done
  cat "$file_set/settings/etcd.yml" "$ROOT/initial.yml" 2>/dev/null | cmp -s - "$file_set/cfg/etcd.yml" ||
    echo "changed $file_set/cfg/etcd.yml"
  # shellcheck disable=SC2153  # one of the PLACES of script.py
  cmp -s "$file_set/settings/etcd.service" "$UNIT" || echo "changed $UNIT"
  [[ ! -d "$UNIT.d" ]] || find "$UNIT.d" -type f ! -name revision.conf -printf 'changed %p\n'
}

is_journal_discarded() { # grep only saves the start of a larger program
  grep -qs '^Storage *= *none' {/etc,/run,/usr/lib}/systemd/journald.conf{,.d/*.conf} &&
    [[ "$(systemd-analyze cat-config systemd/journald.conf | sed -n 's/^Storage *= *//p')" == *none ]]
}

read_journal() { # journalctl also fails when `head` has enough, but then nothing reads that line
  journalctl -u etcd.service --no-pager -o short-unix --reverse --since=-1h ||
    echo "unchecked journal 'journalctl' fails with exit code $?"
}

print_past() { # for observe/past.py
  local of_systemd='\[1\]: (Start|.*(Main process exited|Failed with result|Scheduled restart))'
  local of_etcd='"level":"(fatal|panic)"|: (panic|fatal error): |"msg":"slow fdatasync"'
  local of_raft=' became leader at term | elected leader |received MsgTimeoutNow'
  if is_journal_discarded; then
    echo "unchecked journal the journal is empty, because journald has Storage=none"
  fi
  { (read_journal) 2>/dev/null || true; } | head -n 10000 |
    { grep -E "^unchecked |$of_systemd|$of_etcd|$of_raft" || (($? == 1)); } |
    awk 'NR <= 500 { lines[++count] = $0 } END { while (count) print lines[count--] }' | # tac needs room in /tmp
    sed -E 's/,"stacktrace":".*/}/; /^unchecked /!s/^/past /'
}

print_authentication() { # the name in the server certificate is no user
  is_denied 2 --cert="$file_set/ssl/server.crt" --key="$file_set/ssl/server.key" || return 0
  if is_denied 2; then echo "authentication denied"; else echo "authentication on"; fi
}

print_metrics_holder() {
  local sockets
  [[ -n "${METRICS_PORT:-}" ]] || return 0
  ! grep -qs "^listen-metrics-urls: .*:${METRICS_PORT}[,\"]" "$file_set/settings/etcd.yml" || return 0
  sockets=$(ss -Hltnp "sport = :$METRICS_PORT") || echo "unchecked metrics_port 'ss' fails"
  awk -F'"' '/ (127.0.0.1|0.0.0.0|\*):[0-9]/ && $2 != "etcd" {
    print "metrics_holder", ($2 ? $2 : "another program"); exit
  }' <<<"$sockets"
}

print_lock
[[ -d "$ROOT/current" ]] || exit 0
file_set=$(readlink -f "$ROOT/current")

unit=$(systemctl show -p MainPID -p NRestarts -p ActiveState etcd.service)
if [[ "$unit" =~ MainPID=([1-9][0-9]*) ]]; then stat -c 'since %Y' "/proc/${BASH_REMATCH[1]}" || true; fi
if [[ "$unit" =~ NRestarts=([0-9]+) ]]; then echo "restarts ${BASH_REMATCH[1]}"; fi
sed -n 's/^quota-backend-bytes: /quota /p' "$file_set/cfg/etcd.yml" || true
print_certificates
print_changed_files
print_unreadable_files
print_passing_mount
print_passing_ports
print_metrics_holder
print_past
if [[ "$unit" == *ActiveState=active* ]]; then print_authentication; fi
