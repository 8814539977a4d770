# shellcheck shell=bash
# Prints whether the raft log has entries that only etcd 3.5 and earlier write, and the hexadecimal
# index of the newest raft snapshot. Only reads, while the member runs. The files may still have
# entries from before the snapshot.
old=new
# Such entries are requests to the v2 store: etcd's own paths, or the encoded field Method (Request
# in etcdserver.proto). The path of a client's key, /1/, is too short: ordinary values contain it
# too.
requests=$'/0/members/\n/0/version\n\x12\x03PUT\x1a\n\x12\x04POST\x1a\n\x12\x04QGET\x1a\n\x12\x06DELETE\x1a'
if LC_ALL=C grep -qaF -e "$requests" "$ROOT"/data/member/wal/*.wal; then old=old; fi
index=0
for snapshot in "$ROOT"/data/member/snap/*-*.snap; do
  if [[ -e "$snapshot" ]]; then index=${snapshot##*-}; fi
done
echo "$old ${index%.snap}"
