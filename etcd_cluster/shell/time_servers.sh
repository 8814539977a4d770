# shellcheck shell=bash
# The time servers that `install` gives chrony, in the file TIME_SOURCES.

remove_time_servers() { # chrony stays installed
  [[ -e "$TIME_SOURCES" ]] || return 0
  rm "$TIME_SOURCES"
  chronyc reload sources >/dev/null 2>&1 || true
}
