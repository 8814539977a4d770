# shellcheck shell=bash
# Installs a directory completely or not at all.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

# Creates STAGING, an empty directory beside DESTINATION. If it is not renamed, it is deleted when
# the script ends.
begin_staging() { # DESTINATION
  PLACE=${1%/*}
  trap 'report_full_disk "$?"; rm -rf "${STAGING:-}"' EXIT
  STAGING=$(mktemp -d "$PLACE/.incoming.XXXXXX")
}

report_full_disk() { # EXIT_CODE
  local left
  (($1)) || return 0
  left=$((($(free_bytes "$PLACE") + (1 << 20) - 1) >> 20))
  ((left >= 64)) || note "${ERROR_PREFIX}only $left MiB are free for $PLACE. Free some disk space \
there, then run the command again; nothing was changed"
}

# Puts the files of the bundle on standard input into STAGING.
unpack_bundle() {
  local list names
  (
    cd "$STAGING" && awk '
    /^==> [A-Za-z0-9][A-Za-z0-9._\/-]* [0-7][0-7][0-7][0-7]$/ {
      if (name) close(name)
      name = $2
      if (split(name, part, "/") > 1 && !(part[1] in made)) { system("mkdir " part[1]); made[part[1]] }
      print name > (".mode." $3)
      printf "" > name
      next
    }
    { print > name }'
    for list in .mode.*; do
      mapfile -t names <"$list"
      chmod "${list#.mode.}" "${names[@]}"
    done
    rm .mode.*
  )
}

# Prints the checksums of all files in STAGING, in the order of their names.
staged_checksums() {
  local files
  (cd "$STAGING" && mapfile -t files < <(find . -type f -printf '%P\n' | sort) && sha256_lines "${files[@]}")
}

# The running member may use the other files, so they stay. Each missing one arrives by a rename.
add_missing_files() { # STORE
  local file
  mv -f "$STAGING/.sums" "$1/"
  while IFS= read -r file; do
    [ -e "$1/$file" ] || [ ! -e "$STAGING/$file" ] || mv -T "$STAGING/$file" "$1/$file"
  done <<<"$(find "$STAGING" -mindepth 1 -printf '%P\n')"
  rm -rf "$STAGING"
  sync_found "$1" -type d
}

# Renames STAGING to DESTINATION. The files and then the new name are written to the disk, so that a
# store survives a power cut completely or not at all. `status` uses the file .sums to find changed
# files.
publish_store() { # DESTINATION [SUMS, if they are known] [OWNER of the directory]
  local known
  known=${2:-$(staged_checksums)}
  printf '%s\n' "$known" >"$STAGING/.sums"
  # Only after the last write: the owner can put links there.
  [ -z "${3:-}" ] || [ -d "$1" ] || chown "$3" "$STAGING"
  # Not the whole file system: the running member would wait for the disk.
  sync_found "$STAGING"
  if [ -d "$1" ]; then add_missing_files "$1"; else mv -T "$STAGING" "$1"; fi
  sync_files "$PLACE"
}
