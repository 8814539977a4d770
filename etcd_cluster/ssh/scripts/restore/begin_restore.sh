# shellcheck shell=bash
# From here on, the restore has to be finished or given up: records this, keeps all clients out, and
# stops etcd. After a boot, etcd does not start again before the restore does it. Needs what
# firewall.sh needs.
source "$LIBRARY/files.sh"
source "$LIBRARY/firewall.sh"
source "$LIBRARY/hosts_block.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/sync.sh"

undo="$ROOT/restore/undo"

save_previous_state() { # everything that the restore changes, except the data
  local file
  rm -rf "$undo"
  mkdir "$undo"
  for file in identity.json initial.yml current proved endpoints firewall.nft; do
    [[ ! -e "$ROOT/$file" ]] || cp -P "$ROOT/$file" "$undo"
  done
  members_block >"$undo/hosts"
  systemctl show -p UnitFileState -p ActiveState etcd.service >"$undo/unit"
  [[ ! -e "$ROOT/data/member" ]] || : >"$undo/had_data"
  sync_found "$undo" ! -type l
  put_file "$undo/state" <<<possible
  sync_files "$undo"
}

lock
if [[ -e "$ROOT/restore/prepared.json" ]]; then
  [[ -e "$ROOT/restore/begun.json" ]] || save_previous_state
  mv -fT "$ROOT/restore/prepared.json" "$ROOT/restore/begun.json"
  sync_files "$ROOT/restore"
fi
[[ -e "$ROOT/restore/begun.json" ]] || fault 65 restore_not_prepared
update_firewall
halt_etcd
