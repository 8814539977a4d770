# shellcheck shell=bash
# Shell options, and the errors of `install` and of installed programs: no Python words them.

set -euo pipefail
ERROR_PREFIX=""
FAILURE_CODE=1

note() { echo "$1" >&2; } # TEXT

fail() { # TEXT
  note "$ERROR_PREFIX$1"
  exit "$FAILURE_CODE"
}
