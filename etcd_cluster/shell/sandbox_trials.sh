# shellcheck shell=bash
# For the preflight: runs `true` in the sandbox of etcd.service, and in that of a copy of the data.
# Needs MEMBER_SANDBOX, with a setting of etcd.service on each line.
source "$LIBRARY/sandbox.sh"
source "$LIBRARY/user_namespaces.sh"

TRIAL_SECONDS=25

try_member_sandbox() { # UNIT SETTINGS_TO_LEAVE_OUT...
  local setting options=()
  while read -r setting; do
    [[ " ${*:2} " == *" ${setting%%=*} "* ]] || options+=(--property="$setting")
  done <<<"$MEMBER_SANDBOX"
  has_user_namespaces || options+=(--property=PrivateUsers=no)
  # The user etcd does not exist yet. With DynamicUser=, systemd would insist on mounts that it
  # leaves out for etcd if a container forbids them.
  systemd-run --quiet --unit="$1" --property=Type=oneshot --property=User=nobody \
    --property="TimeoutStartSec=$TRIAL_SECONDS" "${options[@]}" env true
}

try_copy_sandbox() { run_sandbox "$1" "$TRIAL_SECONDS" true DynamicUser=yes --; } # UNIT

# Prints "KIND UNIT EXIT_STATUS OUTPUT" if the trial fails. The status is 0 if no process has exited.
try_sandbox() { # KIND ARGUMENTS...
  local unit=etcd-preflight-$1-$$ output status=""
  if ! output=$("try_$1_sandbox" "$unit" "${@:2}" 2>&1); then
    status=$(exit_status "$unit") || status=0
  fi
  # Before any output, which ends this script if the connection is lost.
  remove_sandbox "$unit"
  [[ -z "$status" ]] || echo "$1 $unit $status ${output%%$'\n'*}"
}

try_sandboxes() ( # SETTINGS_TO_LEAVE_OUT...
  try_sandbox member "$@" &
  try_sandbox copy
  wait $!
)
