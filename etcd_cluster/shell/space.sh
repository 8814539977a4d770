# shellcheck shell=bash
# Free space on the disks of a host.

free_bytes() { df -B1 --output=avail "$1" | tail -n 1; } # DIRECTORY

with_margin() { echo $(($1 + ($1 >> 3))); } # BYTES: an eighth more

doubled_beside_data() { # BYTES DIRECTORY: twice as many, if the data of the member are on that disk
  if [[ "$(stat -c %d "$2")" == "$(stat -c %d "$ROOT/data")" ]]; then
    echo $(($1 * 2))
  else
    echo "$1"
  fi
}

# SUBJECT begins the sentence, such as 'a backup needs'. restore_errors.py reads that sentence.
check_space() { # SUBJECT BYTES DIRECTORY: if the bytes do not fit, prints why and returns 1
  local free
  free=$(free_bytes "$3")
  ((free <= $2)) || return 0
  echo "$1 $(($2 >> 20)) MiB in $3, but only $((free >> 20)) MiB are free. Free up space"
  return 1
}
