# shellcheck shell=bash
# Closes the connections between this host and PEER, an address and port, if PEER does not answer.
# Otherwise a member that writes to a dead member can remove it only after this write has failed:
# for up to ten seconds it answers no client and does not work as leader.
source "$LIBRARY/locks.sh"

lock
address=${PEER%:*} port=${PEER##*:}
# shellcheck disable=SC2016 # for the inner shell
if ! timeout 1 bash -c '</dev/tcp/$1/$2' _ "$(tr -d '[]' <<<"$address")" "$port" 2>/dev/null; then
  # An error must not prevent the removal of a dead member: without this command, etcd only waits
  # longer.
  ss --kill --tcp dst "$address" and "( sport = :$port or dport = :$port )" >/dev/null || true
fi
