# shellcheck shell=bash
# From here on, the restore cannot be finished any more: records this, and stops etcd. Needs TOKEN.
undo="$ROOT/restore/undo"
lock
grep -qsxE 'possible|begun|returned' "$undo/state" || stop_with 65 "the restore cannot be given up on this host any more"
if [[ "$(<"$undo/state")" == possible ]]; then
  mount_data
  # Somebody has deleted the former data. The restored ones must not start with the former identity.
  if lost_former_data "$TOKEN"; then rm "$undo/had_data"; fi
  put "$undo/state" <<<begun
  sync "$undo"
fi
halt_etcd
