# shellcheck shell=bash
# Prints a line for each of NAMES: the name, whether PORT is `open` or `closed` there, and the
# addresses that this host finds for the name. Changes nothing. Needs SECONDS_EACH.

try_name() { # NAME
  local addresses state=open
  addresses=$(timeout "$SECONDS_EACH" getent ahosts "$1" | cut -d' ' -f1 | sort -u) || true
  # shellcheck disable=SC2016  # for the inner shell
  timeout "$SECONDS_EACH" bash --norc -c ': <>"/dev/tcp/$1"' _ "$1/$PORT" 2>/dev/null || state=closed
  echo "$1 $state ${addresses//$'\n'/ }"
}

for name in $NAMES; do try_name "$name" & done
wait
