# shellcheck shell=bash
# Restarts the member with the file set REVISION, which the host has already. There is no rollback,
# so manual edits of its etcd.yml and its unit are discarded first, as with a new file set.
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
activate_existing "$REVISION"
restart_etcd
