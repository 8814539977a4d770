# shellcheck shell=bash
# Lets clients in, and deletes the snapshot and the record of the restore. Needs what firewall.sh
# needs. IDENTITY replaces that of the member.
source "$LIBRARY/files.sh"
source "$LIBRARY/firewall.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/rebuild.sh"
source "$LIBRARY/restores.sh"

lock
[[ -z "${IDENTITY:-}" ]] || put_file "$ROOT/identity.json" <<<"$IDENTITY"
mark_rebuild
rm -f "$ROOT/restarts-due" # the restore has restarted all members
update_firewall
delete_restore
