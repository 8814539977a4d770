# shellcheck shell=bash
# Functions that print free space on this host.

existing() { # PLACE: this directory, or the nearest parent that exists
  local place=$1
  until [[ -d "$place/" ]]; do place=${place%/*}; done
  echo "$place/"
}

free_space() { # USE PLACE
  df -B1 --output=avail,target "$(existing "$2")" | awk -v use="$1" -v place="$2" 'NR == 2 { print "room", use, place, $1, $2 }'
}

login_home() { # uploads are stored in this directory
  getent passwd "${SUDO_USER:-root}" | cut -d: -f6
}
