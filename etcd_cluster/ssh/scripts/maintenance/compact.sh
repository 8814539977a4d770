# shellcheck shell=bash
# Removes the previous values of all keys, and waits until this member has freed their space. etcd
# also waits if another member has asked for the same compaction before. Needs ENDPOINT, REVISION,
# SECONDS_EACH.
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"

lock
answer=$(here --command-timeout="${SECONDS_EACH}s" compaction --physical "$REVISION" 2>&1) ||
  [[ "$answer" == *"required revision has been compacted"* ]] ||
  fault 66 etcd_error output="${answer##*$'\n'}"
