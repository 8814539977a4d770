# shellcheck shell=bash
# The user who has logged in with SSH, and the room for its uploads.

login_home() { getent passwd "${SUDO_USER:-root}" | cut -d: -f6; } # uploads are stored there

login_shell() {
  local account
  account=$(getent passwd "${SUDO_USER:-root}" || true)
  echo "${account##*:}"
}

nearest_directory() { # PLACE: this directory, or the nearest parent that exists
  local place=$1
  until [[ -d "$place/" ]]; do place=${place%/*}; done
  echo "$place/"
}

print_free_space() { # USE PLACE
  df -B1 --output=avail,target "$(nearest_directory "$2")" |
    awk -v use="$1" -v place="$2" 'NR == 2 { print "room", use, place, $1, $2 }'
}
