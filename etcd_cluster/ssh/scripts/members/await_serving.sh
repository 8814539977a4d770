# shellcheck shell=bash
# Starts the member, and waits until etcd serves other members. Before that, it compares its data
# with them, and waits 7 s for each one that does the same at that moment. So members that had no
# quorum start faster one after the other. Needs METRICS: etcd opens this port after the comparison.
source "$LIBRARY/locks.sh"
source "$LIBRARY/service.sh"

lock
start_etcd
for _ in {1..100}; do
  if (: <>"/dev/tcp/127.0.0.1/$METRICS") 2>/dev/null; then break; fi
  sleep 0.1
done
