# shellcheck shell=bash
# Prints the connections to PORT, then the programs that have 127.0.0.1:PORT in their arguments.
# While etcd is down, such a program is not connected, but it tries again and again.
ss -Htnp state established "( sport = :$PORT or dport = :$PORT )" || true
grep -lsaE "(127\.0\.0\.1|[l]ocalhost):$PORT" /proc/[0-9]*/cmdline | sed 's/cmdline$/comm/' |
  xargs -r cat 2>/dev/null | sed 's/^/program /' || true
