# shellcheck shell=bash
# After drop_former.sh: the member sends the chain to the former authority again, and still accepts
# only certificates of the new one. etcd reads this file at each handshake. Needs FORMER and
# CREDENTIALS, like drop_former.sh.
source "$LIBRARY/locks.sh"

lock
made="$ROOT/credentials/$CREDENTIALS"
for file in server.key server.crt; do # an adopted member has no chain, and serves its former pair
  cp -a "$ROOT/credentials/$FORMER/$file" "$made/$file.new"
  mv -fT "$made/$file.new" "$made/$file"
done
(cd "$made" && sha256sum -- *.crt *.key >.sums)
