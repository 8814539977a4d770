# shellcheck shell=bash
# Adds ENTRIES to the history of this host, which keeps its last MOST_LINES lines. Prints "new" if
# it had none. Needs ROOT.
source "$LIBRARY/files.sh"

[[ -d "$ROOT/releases" ]] || exit 0 # an uninstalled host keeps no file
[[ -f "$ROOT/history" ]] || echo new
{ cat "$ROOT/history" 2>/dev/null || true; echo "$ENTRIES"; } | tail -n "$MOST_LINES" |
  put_file "$ROOT/history"
