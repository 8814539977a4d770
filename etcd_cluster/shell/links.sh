# shellcheck shell=bash
# How root reads and writes below a directory of another user, who can put a link in the place of
# any name there at any time. Root follows a link only in a directory that only root can write.
# The owner of the link proves nothing: the other user can rename a link of root.

# Sets RESOLVED to the path without links. It need not exist, and can have a link a moment later.
resolve_path() { # PATH
  local rest=$1/ part links=0 DESCRIPTOR
  [[ "$rest" == /* ]] || rest=$PWD/$rest
  RESOLVED=""
  while [[ -n "$rest" ]]; do
    part=${rest%%/*} rest=${rest#*/}
    if [[ "$part" == .. ]]; then
      RESOLVED=${RESOLVED%/*}
    elif [[ -n "$part" && -L "$RESOLVED/$part" ]]; then
      ((++links <= 40)) || fault 66 link_loop path="$1"
      open_resolved "$RESOLVED"
      is_only_for_root "/proc/self/fd/$DESCRIPTOR" || fault 66 foreign_link path="$RESOLVED/$part"
      rest=$(readlink -v "/proc/self/fd/$DESCRIPTOR/$part")/$rest || exit
      exec {DESCRIPTOR}<&-
      [[ "$rest" != /* ]] || RESOLVED=""
    elif [[ -n "$part" && "$part" != . ]]; then
      RESOLVED+=/$part
    fi
  done
}

is_only_for_root() { # DIRECTORY
  [[ "$(stat -L -c '%u %a' "$1")" =~ ^(0|$EUID)\ [0-7]*[0145][0145]$ ]]
}

# Sets DESCRIPTOR. If a new link has led elsewhere, the kernel reports another path for it.
open_resolved() { # DIRECTORY [create]
  if [[ -n "${2:-}" && ! -e "$1/" ]]; then
    open_resolved "${1%/*}" create
    mkdir "/proc/self/fd/$DESCRIPTOR/${1##*/}" || exit
    exec {DESCRIPTOR}<&-
  fi
  exec {DESCRIPTOR}<"$1/." || exit
  [[ "$(readlink "/proc/self/fd/$DESCRIPTOR" && echo .)" == "${1:-/}"$'\n.' ]] ||
    fault 66 directory_replaced path="$1"
}

# Sets VARIABLE to a path that leads to this directory until the shell ends, whatever is renamed.
# Add at most one name to it, and only for what follows no link: put_file, mv -T, rm, chown -R.
open_directory() { # VARIABLE PATH [create]
  local DESCRIPTOR
  resolve_path "$2"
  open_resolved "$RESOLVED" "${3:-}"
  printf -v "$1" /proc/self/fd/%s "$DESCRIPTOR"
}

change_directory() { # PATH
  resolve_path "$1"
  cd "$RESOLVED/" || exit
  [[ "$(readlink /proc/self/cwd && echo .)" == "${RESOLVED:-/}"$'\n.' ]] ||
    fault 66 directory_replaced path="$1"
}

# Prints the first 4 MiB, and does not wait for a named pipe.
print_file() ( # PATH
  resolve_path "$1"
  part=${RESOLVED##*/}
  change_directory "${RESOLVED%/*}/"
  exec dd if="$part" iflag=nofollow,nonblock bs=64K count=64 status=none
)
