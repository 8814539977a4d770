# shellcheck shell=bash
# The locks that the scripts of commands take.
source "$LIBRARY/lock_files.sh"

uptime_seconds() { cut -d. -f1 /proc/uptime; }

# A script that exceeds its TIME_LIMIT keeps running, because it may still finish its change. It is
# killed only when it blocks another one. LOCK contains its deadline.
end_overdue_holder() {
  local deadline descriptor pid
  deadline=$(<"$LOCK")
  [[ "$deadline" =~ ^[0-9]+$ ]] && ((deadline < $(uptime_seconds))) || return 1
  for descriptor in /proc/[0-9]*/fd/9; do
    pid=${descriptor#/proc/} pid=${pid%%/*}
    if [[ "$descriptor" -ef "$LOCK" ]] && grep -qs '^lock:' "/proc/$pid/fdinfo/9"; then
      kill -KILL "$pid" 2>/dev/null || true
    fi
  done
}

# A script calls this before it changes the host. It fails if this run has lost its
# lock to another run, for example while the operator's machine was suspended. Needs LOCK and RUN.
lock() {
  open_lock 9 "$LOCK"
  flock -w 20 9 || { end_overdue_holder && flock -w 5 9; } || fault 75 host_locked
  echo "${TIME_LIMIT:+$(($(uptime_seconds) + TIME_LIMIT))}" 2>/dev/null >"$LOCK" || true
  [[ -z "$RUN" || ! -e "$HELD" || "$(<"$HELD")" == "$RUN" ]] || fault 75 lock_lost run="$(<"$HELD")"
}

lock_maintenance() { # it does not wait for long: the cluster may change meanwhile
  open_lock 7 "$MAINTENANCE"
  flock -w 1 7 || fault 65 maintenance_begun
}
