# shellcheck shell=bash
# For the drill, single keys and the rescue of a member: runs a script as a unit of systemd that has
# no network. The files of a sandbox are in RUN_DIRECTORY.
#
# `systemd-run --wait` and `--pipe` need D-Bus, which some hosts do not have, and SELinux refuses
# the descriptors that `--pipe` passes. So the unit has the type oneshot, whose start lasts until
# its end, and it opens its input and its output itself.
SANDBOX_TIMEOUT=124 SANDBOX_OUT_OF_MEMORY=137 # exit codes of run_sandbox, besides 0 and 1

unit_property() { systemctl show -p "$2" --value "$1.service"; } # UNIT NAME

exit_status() { # UNIT: that of its main process. Fails if that has not run, or a signal has ended it
  [[ "$(unit_property "$1" ExecMainCode)" == 1 ]] && unit_property "$1" ExecMainStatus
}

has_lasted() { # UNIT SECONDS
  local began ended
  began=$(unit_property "$1" InactiveExitTimestampMonotonic)
  ended=$(unit_property "$1" InactiveEnterTimestampMonotonic)
  # systemd starts the time limit a moment before it notes the start.
  (((ended - began) / 1000000 + 1 >= $2))
}

remove_sandbox() { # UNIT
  systemctl stop "$1.service" 2>/dev/null || true
  systemctl reset-failed "$1.service" 2>/dev/null || true
  rm -rf "$RUN_DIRECTORY/${1:?}"
}

# shellcheck disable=SC2329  # runs in the sandbox
enter_sandbox() { # DIRECTORY NETWORKS_OF_THE_HOST
  local network
  exec >"$1/output" 2>&1 <"$1/input"
  # systemd ignores PrivateNetwork= if it cannot create a network namespace. The list of interfaces
  # does not show that: some modules of the kernel, such as ipip, put one into every namespace.
  network=$(readlink /proc/self/ns/net)
  if [[ -z "$network" || "$2" == *"$network"* ]]; then
    echo "this host cannot create network namespaces, so a copy of etcd could reach the members"
    exit 1
  fi
}

create_sandbox_files() { # DIRECTORY SCRIPT
  local networks
  networks=$(readlink /proc/self/ns/net /proc/1/ns/net) || [[ "$networks" ]]
  # The input can have all secrets of the cluster. The parent keeps other users out, and the sandbox
  # does not see it.
  mkdir -m 0700 "${1%/*}"
  mkdir -m 0755 "$1"
  mkfifo -m 0644 "$1/input"
  install -m 0666 /dev/null "$1/output"
  printf '%s\nenter_sandbox %q %q\n%s\n' "$(declare -f enter_sandbox)" "$1" "$networks" "$2" >"$1/script"
  chmod 0644 "$1/script"
}

# Prints the output of the script when it has ended.
run_sandbox() ( # UNIT SECONDS SCRIPT PROPERTY... -- ARGUMENTS < INPUT
  unit=$1 seconds=$2 files=$RUN_DIRECTORY/$1/files options=()
  create_sandbox_files "$files" "$3" || exit 1
  shift 3
  while [[ "$1" != -- ]]; do
    options+=(--property="$1")
    shift
  done
  # Older releases of systemd refuse properties that they do not know. All of these work since 239.
  for property in Type=oneshot "TimeoutStartSec=$seconds" TimeoutStopSec=10 UMask=0077 PrivateNetwork=yes PrivateTmp=yes \
    PrivateDevices=yes ProtectHome=yes ProtectSystem=strict NoNewPrivileges=yes CapabilityBoundingSet= \
    "TemporaryFileSystem=${files%/*}:ro" "BindPaths=$files"; do
    options+=(--property="$property")
  done

  cat <&0 >"$files/input" 2>/dev/null &
  # shellcheck disable=SC2064  # the process of now. It waits for ever if the unit does not start
  trap "kill $! 2>/dev/null || true" EXIT
  trap 'exit 130' INT TERM
  code=0
  # SELinux runs a unit that starts with a shell as initrc_t, and systemd may not delete the private
  # /var/tmp of that domain. `env` avoids it.
  answer=$(systemd-run --quiet --unit="$unit" "${options[@]}" env bash "$files/script" "${@:2}" </dev/null 2>&1) || code=$?
  # An upgrade of systemd ends systemd-run, but not the unit.
  while ((code)) && [[ "$(unit_property "$unit" SubState)" == start ]]; do
    sleep 1
    [[ "$(unit_property "$unit" SubState) $(unit_property "$unit" Result)" != "dead success" ]] ||
      code=0
  done
  cat "$files/output"
  ((code)) || exit 0
  case "$(unit_property "$unit" Result)" in
    timeout)
      ! has_lasted "$unit" "$seconds" || exit "$SANDBOX_TIMEOUT"
      # It was TimeoutStopSec. In a container, systemd can miss the end of the last process.
      [[ "$(exit_status "$unit")" != 0 ]] || exit 0
      ;;
    oom-kill) exit "$SANDBOX_OUT_OF_MEMORY" ;;
  esac
  [[ -s "$files/output" ]] ||
    echo "${answer:-"'journalctl -u $unit' on the host prints the reason"}"
  exit 1
)

# The same for a copy of the data, with the programs of the current release and without the files of
# the member. It gets only the CPU time, disk time and memory that the member does not need.
run_beside_member() { # UNIT SECONDS SIZE_OF_THE_DATA SCRIPT ARGUMENTS... < INPUT
  local real
  real=$(realpath "$ROOT")
  run_sandbox "$1" "$2" "$4" DynamicUser=yes WorkingDirectory=/var/tmp \
    "TemporaryFileSystem=$real:ro" "BindReadOnlyPaths=$(realpath "$ROOT/current/bin"):$real/bin" \
    "Environment=PATH=$real/bin:/usr/bin:/bin" \
    "MemoryMax=$(awk '/^MemAvailable:/ { print int($2 / 2) }' /proc/meminfo)K" MemorySwapMax=0 OOMScoreAdjust=1000 \
    CPUQuota=100% CPUWeight=1 Nice=19 IOSchedulingClass=idle IOWeight=1 TasksMax=512 \
    "LimitFSIZE=$(($3 + (256 << 20)))" -- "${@:5}"
}
