# shellcheck shell=bash
# A store is the directory of a release, of settings or of credentials. Its file .sums has the
# checksums of all others.

is_complete() { # STORE
  local file
  [[ -s "$1/.sums" ]] || return 1
  while read -r _ file; do [[ -e "$1/$file" ]] || return 1; done <"$1/.sums"
}

changed_files() { # STORE: prints the names of the files that are changed or missing
  # sha256sum prints "NAME: FAILED" or "NAME: FAILED open or read".
  { (cd "$1" && LC_ALL=C sha256sum --quiet --check .sums 2>/dev/null) || true; } |
    sed -n 's/: FAILED.*//p'
}

noexec_mount() { # PLACE: prints its mount point if that has the option noexec. It need not exist
  local place=$1
  until [[ -e "$place/" ]]; do place=${place%/*}; done
  # Of several mounts at one place, the last one is in effect.
  { findmnt -nr -o TARGET,VFS-OPTIONS -T "$place/" 2>/dev/null || true; } |
    sed -n '$s/ .*noexec.*//p'
}
