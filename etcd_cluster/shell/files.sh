# shellcheck shell=bash
# Writes that are complete or absent.
source "$LIBRARY/labels.sh"

# It follows no link in the place of FILE or FILE.new. For its directory, see links.sh.
put_file() { # FILE [MODEL] < content: it gets the owner and the mode of MODEL, if that exists
  local fresh="$1.new"
  [[ ! -e "$fresh" && ! -L "$fresh" ]] || rm -f "$fresh"
  (umask 022 && exec dd of="$fresh" bs=64K conv=excl,fsync status=none)
  if [[ -e "${2:-}" ]]; then
    chown --reference="$2" "$fresh"
    chmod --reference="$2" "$fresh"
  fi
  mv -fT "$fresh" "$1"
  [[ "$1" != /etc/* ]] || restore_labels "$1" # there, the label can depend on the name
}

put_link() { # TARGET NAME
  if [[ ! -L "$2" ]]; then
    [[ ! -e "$2" ]] || fault 66 foreign_file path="$2"
    ln -sT "$1" "$2"
  elif [[ "$(exec readlink "$2")" != "$1" ]]; then
    ln -sfn "$1" "$2.new"
    mv -fT "$2.new" "$2"
  fi
}

enter_new_directory() { # PATH: creates it for root alone, and makes it the working directory
  # The data directory belongs to the user etcd, who can put a link in the place of PATH at any
  # time. So root writes there only with paths that are relative to this directory.
  mkdir -m 0700 "$1"
  cd "$1" || exit
  [[ -O . && .. -ef "${1%/*}" && "$(stat -c %a .)" == *700 ]] ||
    fault 66 directory_replaced path="$1"
}
