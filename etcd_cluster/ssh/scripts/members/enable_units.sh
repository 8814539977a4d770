# shellcheck shell=bash
# Makes the UNITS start at the next boot. It starts timers, and restarts nothing.
source "$LIBRARY/locks.sh"
source "$LIBRARY/units.sh"

lock
for unit in $UNITS; do
  enable_unit "$unit"
  [[ "$unit" != *.timer ]] || systemctl start "$unit"
done
