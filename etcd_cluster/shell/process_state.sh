# shellcheck shell=bash
# What the process of a member that does not answer lacks or waits for. It names no cause, so it
# also helps with faults that no rule knows.

print_process_state() { # PID PORTS...: lines that start with 'process: '
  local group
  group=/sys/fs/cgroup$(sed -n 's/^0:://p' "/proc/$1/cgroup")
  {
    print_limit "open files" "$(find "/proc/$1/fd/" -mindepth 1 -printf . | wc -c)" \
      "$(awk '/^Max open files/ { print $4 }' "/proc/$1/limits")"
    print_limit threads "$(cat "$group/pids.current")" "$(cat "$group/pids.max")"
    print_limit "bytes of memory" "$(cat "$group/memory.current")" \
      "$(cat "$group"/memory.{high,max} | grep -v max | sort -n | head -n 1)"
    print_stalls "$group"
    print_blocked_threads "$1"
    print_connections "${@:2}"
    print_idle "$1"
  } 2>/dev/null | sed 's/^/process: /'
}

print_limit() { # WHAT USED LIMIT: only if nine tenths are used
  [[ "$2 $3" =~ ^[0-9]+\ [0-9]+$ ]] && (($2 * 10 >= $3 * 9)) || return 0
  echo "it has $2 $1, and its limit is $3"
}

print_stalls() { # CGROUP
  local resource
  for resource in cpu io memory; do
    awk -F '[ =]' -v resource="$resource" '$1 == "some" && $3 >= 25 {
      printf "it has waited for %s during %d%% of the last 10 s\n", resource, $3
    }' "$1/$resource.pressure" || true
  done
  ! grep -qx 'frozen 1' "$1/cgroup.events" || echo "its cgroup is frozen"
}

print_blocked_threads() { # PID
  local status tracer
  for status in $(grep -l '^State:.D' "/proc/$1"/task/*/status || true); do
    echo "a thread waits in the kernel, in $(<"${status%/*}/wchan")"
  done | sort -u
  tracer=$(awk '/^TracerPid/ { print $2 }' "/proc/$1/status")
  ((tracer == 0)) || echo "it is traced by $(<"/proc/$tracer/comm") (process $tracer)"
}

print_connections() { # PORTS...
  local port
  for port; do
    ss -Hltn "sport = :$port" | awk -v port="$port" '{ waiting += $2 } END {
      if (waiting) print "connections to port " port " that it has not accepted: " waiting
    }'
    ss -Htn state established "sport = :$port" | awk -v port="$port" '
      { sub(/:[0-9]+$/, "", $4); if (++count[$4] > count[most]) most = $4 }
      END { if (count[most] >= 100) print most " has " count[most] " connections to port " port }'
  done
}

print_idle() { # PID: a long start uses the CPU, or reads. A process that has just begun is not tested
  (($(date +%s) - $(stat -c %Y "/proc/$1") >= 10)) || return 0
  { work_done "$1" && sleep 0.5 && work_done "$1"; } | awk '
    NR == 2 && $1 - ticks <= 2 && $2 - bytes < 4096 { print "it makes no progress" }
    { ticks = $1; bytes = $2 }'
}

work_done() { # PID: its CPU time in ticks, and the bytes that it has read
  awk 'NR == 1 { ticks = $14 + $15 } /^rchar/ { print ticks, $2 }' "/proc/$1"/{stat,io}
}
