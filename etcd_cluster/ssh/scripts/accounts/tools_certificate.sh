# shellcheck shell=bash
# Prints the tools certificate of this host, if it has one.
source "$LIBRARY/links.sh"

print_file "$(realpath -m "$ROOT/ssl")/tools.crt" 2>/dev/null || true
