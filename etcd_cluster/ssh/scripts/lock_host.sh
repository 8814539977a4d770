# shellcheck shell=bash
# Locks this host against other runs for as long as heartbeats of this run arrive on descriptor 3.
# This script ends with the run, with the connection, or after SILENCE seconds without a heartbeat.
# Then the kernel releases the lock. Needs HELD, SILENCE.
source "$LIBRARY/lock_files.sh"

open_lock 8 "$HELD"
if ! flock -n 8; then
  echo "busy $(<"$HELD")"
  exit 0
fi
echo "$RUN" >"$HELD"
echo held
while read -r -t "$SILENCE" -u 3; do :; done
