# shellcheck shell=bash
# Ends a change of a client's files. If it has replaced files that this program did not write, they
# stay in a directory with the date, whose path is printed.
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/locks.sh"

lock
if [[ -e "$PENDING/keep" ]]; then
  kept=$(mktemp -d "$RECORDS/before-$(date -u +%Y%m%dT%H%M%SZ).XXXX")
  mv -T "$PENDING" "$kept"
  rm -rf "${kept:?}"/{added,keep,reload,written,record.json}
  echo "$kept"
elif [[ -d "$PENDING" ]]; then
  rm -rf "$PENDING.old"
  mv -T "$PENDING" "$PENDING.old"
  rm -rf "$PENDING.old"
fi
