# shellcheck shell=bash
# Prints the address and the port of each client that is connected to PORT. etcd also connects to
# itself, and timers run etcdctl: these two use the files of the member, so they are left out.
own=$(ss -Htnp state established "( dport = :$PORT )" | awk '/users:\(\("etcd(ctl)?",/ { print $3 }')
ss -Htn state established "( sport = :$PORT )" | awk '{ print $4 }' |
  { grep -vxF "${own:-none}" || true; }
