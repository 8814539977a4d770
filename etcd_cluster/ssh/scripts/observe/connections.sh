# shellcheck shell=bash
# Prints the connections from and to PORT.
ss -Htnp state established "( sport = :$PORT or dport = :$PORT )"
