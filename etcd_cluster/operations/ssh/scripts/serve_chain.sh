# shellcheck shell=bash
# After drop_former.sh: the member sends the chain to the former authority again, and still accepts
# only certificates of the new one. etcd reads this file at each handshake. Needs FORMER and
# CREDENTIALS, like drop_former.sh.
source "$LIBRARY/locks.sh"

lock
made="$ROOT/credentials/$CREDENTIALS"
cp -a "$ROOT/credentials/$FORMER/server.crt" "$made/server.crt.new"
mv -fT "$made/server.crt.new" "$made/server.crt"
(cd "$made" && sha256sum -- *.crt *.key >.sums)
