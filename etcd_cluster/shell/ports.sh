# shellcheck shell=bash
# Tests TCP ports of other hosts. Needs SECONDS_EACH.

# The kernel of the other host answers, so its load does not matter. A lost packet is sent again.
port_answer() { # ADDRESS/PORT: prints open, refused or silent
  local error
  # shellcheck disable=SC2016  # for the inner shell
  if error=$(timeout "$SECONDS_EACH" bash --norc -c ': <>"/dev/tcp/$1"' _ "$1" 2>&1); then
    echo open
  elif [[ "$error" == *"Connection refused"* ]]; then
    echo refused
  else
    echo silent
  fi
}
