# shellcheck shell=bash
# Writes single files and directories to the disk.

# `sync FILE` of uutils waits for every file system, even for a file server that hangs, and reports
# no write error. Other hosts get no --data, because it promises less: no modes and no owners.
choose_sync() {
  [[ -z "${SYNC_COMMAND[*]:-}" ]] || return 0
  SYNC_COMMAND=(sync)
  [[ "$(exec sync --version 2>&1)" != *uutils* ]] || SYNC_COMMAND+=(--data)
}

sync_files() { # PATH...
  choose_sync
  "${SYNC_COMMAND[@]}" "$@"
}

sync_found() { # ARGUMENTS of find...
  choose_sync
  find "$@" -exec "${SYNC_COMMAND[@]}" {} +
}
