# shellcheck shell=bash
# Creates the user etcd if it is missing, and gives it its files. Purging Debian's package etcd-server deletes this user.
lock
getent group etcd >/dev/null || groupadd --system etcd
getent passwd etcd >/dev/null ||
  useradd --system --gid etcd --home-dir "$ROOT/data" --no-create-home --shell /usr/sbin/nologin etcd
chown root:etcd "$ROOT/credentials"
chown etcd:etcd "$ROOT/data"
# The user etcd can put a link below these directories, so chown follows none.
for place in "$ROOT"/credentials/* "$ROOT/data/member"; do
  [[ ! -e "$place" ]] || chown --recursive --no-dereference etcd:etcd "$place"
done
