# shellcheck shell=bash
# Keeps a member that a restore leaves out from starting again, also by hand or after a boot. Its
# data stays. Only a run writes etcd.yml again, when the member joins or the restore was aborted.
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"

lock
rm -f "$ROOT"/revisions/*/cfg/etcd.yml
sync -f "$ROOT"
halt_etcd
