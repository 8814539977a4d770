# shellcheck shell=bash
# After drop_previous.sh: the member sends the chain to the previous authority again, and still accepts
# only certificates of the new one. etcd reads this file at each handshake. Needs PREVIOUS and
# CREDENTIALS, like drop_previous.sh.
source "$LIBRARY/credentials.sh"
source "$LIBRARY/locks.sh"

lock
made="$ROOT/credentials/$CREDENTIALS"
stage=$(mktemp -d "$ROOT/credentials/.incoming.XXXXXX")
trap 'rm -rf "$stage"' EXIT
for file in server.key server.crt; do # an adopted member has no chain, and serves its former pair
  copy_credential "$ROOT/credentials/$PREVIOUS/$file" "$stage/$file"
done
mv -f -t "$made" "$stage"/server.{key,crt}
write_sums "$made"
