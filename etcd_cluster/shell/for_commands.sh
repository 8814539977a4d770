# shellcheck shell=bash
# Runs before every script of ssh/scripts/. Needs the PLACES of script.py.

set -euo pipefail
umask 022
export LC_ALL=C # the scripts read what programs print
# ROOT or one of its parents may be a symbolic link to another disk. The kernel reports paths
# without links.
REAL=$ROOT
if cd -P "$ROOT" 2>/dev/null; then
  # shellcheck disable=SC2034  # used by the scripts
  REAL=$PWD
  cd "$OLDPWD"
fi
RUN_DIRECTORY=${LOCK%/*}
# /tmp may be full. Bash writes long here-documents to TMPDIR, and before 5.1 also short ones.
export -n TMPDIR="$RUN_DIRECTORY"

# Prints one line, and ends the script. advice/faults.py has the sentence for each KIND.
fault() { # CODE KIND [NAME=VALUE...]
  local values=("${@:3}")
  values=("${values[@]//'%'/%25}")
  values=("${values[@]// /%20}")
  values=("${values[@]//$'\n'/%0A}")
  echo "etcd-cluster: fault $2" "${values[@]}" >&2
  exit "$1"
}

# Names the command at which `set -e` ends the script. It is not expanded, so it has no secret.
# Subshells stay silent, because their output is often captured.
report_failed_command() { # COMMAND NUMBER_OF_COMMANDS_IN_ITS_PIPELINE
  local before=""
  (($2 == 1)) || before="... | "
  ((BASH_SUBSHELL > OWN_SUBSHELL)) || echo "etcd-cluster: failed $before${1%%$'\n'*}" >&2
}
OWN_SUBSHELL=$BASH_SUBSHELL
set -o errtrace
trap 'report_failed_command "$BASH_COMMAND" "${#PIPESTATUS[@]}"' ERR
