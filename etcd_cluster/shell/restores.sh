# shellcheck shell=bash
# The record of a restore, in restore/.
source "$LIBRARY/json.sh"
source "$LIBRARY/sync.sh"

restore_token() { # prepared.json or begun.json: prints nothing if the file does not exist
  json_field token 2>/dev/null <"$ROOT/restore/$1" || true
}

delete_restore() {
  # First, so that the record stays until they are deleted.
  rm -rf "$ROOT"/data/restored-* "$ROOT"/restore/etcd.db*
  # Without undo/, a record would be that of a restore to finish.
  rm -f "$ROOT"/restore/{prepared,begun}.json
  rm -rf "$ROOT/restore"
  sync_files "$ROOT"
}
