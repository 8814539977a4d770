# shellcheck shell=bash
# Edits files that belong to the host's administrator, such as /etc/hosts.
source "$LIBRARY/files.sh"

is_read_only_file() { [[ -e "$1" && ! -w "$1" ]]; } # FILE: also true for root if it is immutable

# The file keeps its owner and mode, and a link to it stays a link. A missing file counts as empty.
edit_file() { # FILE FILTER...: FILTER turns the content on its input into the new one
  local file before=. after # the dots keep the newlines at the end
  file=$(realpath -m "$1")
  [[ ! -e "$file" ]] || before=$(awk 1 "$file" && echo .)
  after=$(printf %s "${before%.}" | "${@:2}" && echo .)
  [[ "$after" != "$before" ]] || return 0
  ! is_read_only_file "$file" || fault 66 read_only_file path="$file"
  if mountpoint -q "$file" 2>/dev/null; then # as in a container. No rename can replace it
    # The file is not emptied first: on a full disk, its other lines would be lost.
    printf %s "${after%.}" | dd of="$file" bs=64K conv=notrunc,fsync status=none
    truncate --size="$(printf %s "${after%.}" | wc -c)" "$file"
  else
    printf %s "${after%.}" | put_file "$file" "$file"
  fi
}
