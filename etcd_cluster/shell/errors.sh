# shellcheck shell=bash
# Shell options, and the ways in which a script ends with an error.

set -euo pipefail
ERROR_PREFIX=""
FAILURE_CODE=1

note() { echo "$1" >&2; } # TEXT

stop_with() { # CODE TEXT
  note "$2"
  exit "$1"
}

fail() { stop_with "$FAILURE_CODE" "$ERROR_PREFIX$1"; } # TEXT
