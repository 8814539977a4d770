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

has_space() { # BYTES DIRECTORY: whether the bytes fit. Sets FREE, in bytes
  FREE=$(($(free_bytes "$2")))
  ((FREE > $1))
}

# The sentence of installed programs. For commands, state/faults.py has the same words.
space_problem() { # SUBJECT BYTES DIRECTORY FREE: SUBJECT is for example 'a backup needs'
  echo "$1 $(($2 >> 20)) MiB in $3, but only $(($4 >> 20)) MiB are free. Free up space"
}

check_space() { # SUBJECT BYTES DIRECTORY: if the bytes do not fit, prints why and returns 1
  if has_space "$2" "$3"; then return 0; fi
  space_problem "$@" "$FREE"
  return 1
}
