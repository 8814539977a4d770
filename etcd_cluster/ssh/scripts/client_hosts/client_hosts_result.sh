# shellcheck shell=bash
# Records whether the client has FAILED its check, because `status` never runs that command.

if [[ -n "$FAILED" ]]; then
  mkdir -p "$RECORDS"
  chmod 0700 "$RECORDS"
  : >"$RECORDS/failed"
else
  rm -f "$RECORDS/failed"
fi
