# shellcheck shell=bash
# Prints a line for each client that is connected to PORT: its address, or for a program on this
# host that uses 127.0.0.1 its name. During a restore, the firewall cannot keep such a program out.
ss -Htn state established "( sport = :$PORT )" | awk '{ print $4 }' | sed -E 's/:[0-9]+$//; s/^\[(::ffff:)?(.*)\]$/\2/' |
  grep -vxF 127.0.0.1 | sort -u | sed 's/^/address /' || true
{
  ss -Htnp state established "( dport = :$PORT and dst 127.0.0.1 )" |
    sed -nE 's/.*users:\(\("([^"]+)".*/\1/p'
  # While etcd is down, such a program is not connected, but it tries again and again.
  grep -lsaE "(127\.0\.0\.1|[l]ocalhost):$PORT" /proc/[0-9]*/cmdline | sed 's/cmdline$/comm/' |
    xargs -r cat 2>/dev/null
} | grep -vxE 'etcdctl|grep' | sort -u | sed 's/^/program /' || true
