# shellcheck shell=bash
# Reports the stage in which `install` failed, whatever the cause was. Needs INSTALL_MEMBER.
# A second process does this, because the stages replace the EXIT trap, and a killed shell runs none.

await_last_stage() { # < "stage ACTIVITY" and "failed COMMAND", one on each line
  local word text stage="" failed=""
  while read -r word text; do
    [[ "$word $text" != "stage done" ]] || return 0
    if [[ "$word" == stage ]]; then stage=$text; else failed=${failed:-$text}; fi
  done
  echo "The installation on the host of ${INSTALL_MEMBER:-a member} failed while $stage."
  if [[ -n "$failed" ]]; then # tools can mislead: `install -d` calls a read-only directory missing
    printf 'This command failed:\n  %s\n' "$failed"
    echo "If the cause is not clear, check that /opt/etcd and /etc are writable and not full."
  fi
  echo "Fix the cause, then run the command again."
}

begin_stage() { echo "stage $1" >&8; } # ACTIVITY

exec 8> >(await_last_stage >&2)
# Some tools fail without a message. The command is not expanded, so it contains no secret.
set -o errtrace
trap '((BASH_SUBSHELL)) || echo "failed ${BASH_COMMAND%%[[:cntrl:]]*}" >&8' ERR
