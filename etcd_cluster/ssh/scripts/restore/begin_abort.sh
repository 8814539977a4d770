# shellcheck shell=bash
# From here on, the restore cannot be finished any more: records this, and stops etcd. Needs TOKEN.
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/sync.sh"

undo="$ROOT/restore/undo"
lock
grep -qsxE 'possible|begun|returned' "$undo/state" || fault 65 abort_impossible
if [[ "$(<"$undo/state")" == possible ]]; then
  mount_data
  # Somebody has deleted the previous data. The restored ones must not start with the previous identity.
  if has_lost_former_data "$TOKEN"; then rm "$undo/had_data"; fi
  put_file "$undo/state" <<<begun
  sync_files "$undo"
fi
halt_etcd
