# shellcheck shell=bash
# Prints a word if a backup, a drill or a defragmentation runs on this host.
[[ ! -e "$MAINTENANCE" ]] || flock -n "$MAINTENANCE" true || echo busy
