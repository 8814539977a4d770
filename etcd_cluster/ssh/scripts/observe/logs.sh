# shellcheck shell=bash
# Prints the last lines of the member's journal. Needs LINES_ASKED. The first line is "discarded" if
# journald keeps no messages.
source "$LIBRARY/journal.sh"

if is_journal_discarded; then echo discarded; fi
journalctl -u etcd.service --no-pager -o short-iso -n "$LINES_ASKED"
