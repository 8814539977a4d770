# shellcheck shell=bash
# Changes of the credentials that a host has.
source "$LIBRARY/files.sh"
source "$LIBRARY/links.sh"

# The user etcd owns each directory of credentials. So root changes only a copy that is its own.
# Links are copied as links: write a file there only with a program that replaces it.
copy_credentials() { # DIRECTORY COPY
  rm -rf "$2"
  mkdir -m 0700 "$2"
  find "$1/" -mindepth 1 -maxdepth 1 \( -type f -o -type l \) \
    -exec cp --no-dereference --preserve=all -t "$2" {} +
}

# It has the owner and the mode of FILE, and its text, or what the FILTER makes of that.
copy_credential() { # FILE COPY [FILTER...]
  local filter=("${@:3}") rights
  rights=$(find "$1" -maxdepth 0 -type f -printf '%U:%G %m')
  [[ -n "$rights" ]] || fault 66 foreign_link path="$1"
  rm -f "$2"
  print_file "$(realpath "${1%/*}")/${1##*/}" | "${filter[@]:-cat}" >"$2"
  chown "${rights% *}" "$2"
  chmod "${rights#* }" "$2"
}

write_sums() ( # DIRECTORY: of its own files, without those that links lead to
  cd -P "$1" || exit
  for file in *.crt *.key; do
    [[ -f "$file" && ! -L "$file" ]] || continue
    sum=$(print_file "$file" | sha256sum)
    echo "${sum%% *}  $file"
  done | put_file .sums
)

hand_over_credentials() { # DIRECTORY COPY: the copy gets the owner and the mode of the directory
  write_sums "$2"
  chmod --reference="$1" "$2"
  chown --reference="$1" "$2"
}
