# shellcheck shell=bash
# Lets clients in, and deletes the snapshot and the record of the restore. Needs what firewall.sh needs.
lock
update_firewall
delete_restore
