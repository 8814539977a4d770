# shellcheck shell=bash
# Keeps a verified snapshot of an etcd that is not taken over yet, and prints its path. Needs
# RELEASE, NAME, and SIZE in bytes.
source "$LIBRARY/adoption_etcdctl.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/snapshots.sh"

save() { ask_former "$@"; }

lock
keep_snapshot "$ROOT/releases/$RELEASE/etcdutl"
