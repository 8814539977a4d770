# shellcheck shell=bash
# Prints the tools certificate of this host, if it has one.
cat "$ROOT/ssl/tools.crt" 2>/dev/null || true
