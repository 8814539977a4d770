# shellcheck shell=bash
# Stops the former etcd, and starts the member with its data and its certificates. Goes on where an
# earlier run has ended. Needs what adoption.sh needs, the file set, INITIAL, IDENTITY, RECORD,
# GIVE_BACK, and the paths {SERVER,PEER}_{CRT,KEY}. With PID, it begins the takeover of this process.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/adoption_reports.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sync.sh"

# A link that is found only after the stop would cost the member a restart.
require_no_foreign_links() {
  local path
  for path in "$SERVER_CRT" "$SERVER_KEY" "$PEER_CRT" "$PEER_KEY"; do resolve_path "$path"; done
  [[ "$STARTER" != stack ]] || return 0
  for path in $FILES; do resolve_path "${path%/*}/"; done
  for path in "$KEPT" "$ROOT/data" "$(new_home)/member" "$DATA/member/wal" "$LOG"; do
    resolve_path "$path"
  done
}

# After the stop, only this record says where everything was.
record_former() {
  [[ -d "/proc/$PID" ]] || fault 65 etcd_stopped
  require_no_foreign_links
  # It is from the adoption by an earlier stack, or from a run that was killed before this stage.
  [[ ! -e "$KEPT" ]] || mv -T "$KEPT" "$KEPT-$(date -u +%Y%m%dT%H%M%SZ)"
  install -d -m 0700 "$KEPT" "$KEPT/credentials"
  certificates_in "$SERVER_CRT" | put_file "$KEPT/credentials/server.crt"
  certificates_in "$PEER_CRT" | put_file "$KEPT/credentials/peer.crt"
  (umask 077 && print_file "$SERVER_KEY" >"$KEPT/credentials/server.key")
  (umask 077 && print_file "$PEER_KEY" >"$KEPT/credentials/peer.key")
  [[ "$STARTER" != stack ]] || cp -a "$ROOT"/{identity.json,initial.yml} "$KEPT"
  [[ "$STARTER" != pod ]] || put_file "$KEPT/pod-data" <<<"$DATA" # for observe.sh
  put_file "$KEPT/member.json" <<<"$RECORD"
  put_file "$KEPT/give-back" <<<"$GIVE_BACK"
  sync -f "$KEPT"
  set_stage begun
}

lock
[[ -z "$PID" ]] || record_former
take_from_former
put_file "$ROOT/initial.yml" <<<"$INITIAL"
put_file "$ROOT/identity.json" <<<"$IDENTITY"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
start_member
