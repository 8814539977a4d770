# shellcheck shell=bash
# Gives the user etcd its files. If this user was deleted and created again, it can have another ID.
source "$LIBRARY/locks.sh"

lock
chown root:etcd "$ROOT/credentials"
chown etcd:etcd "$ROOT/data"
# The user etcd can put a link below these directories, so chown follows none.
for place in "$ROOT"/credentials/* "$ROOT/data/member"; do
  [[ ! -e "$place" ]] || chown --recursive --no-dereference etcd:etcd "$place"
done
