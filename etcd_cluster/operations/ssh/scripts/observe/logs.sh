# shellcheck shell=bash
# Prints the last lines of the member's journal. Needs LINES_ASKED.
journalctl -u etcd.service --no-pager -o short-iso -n "$LINES_ASKED"
