# shellcheck shell=bash
# Prints 'open', 'refused' or 'silent' before each of the ADDRESSES, for a connection to its PORT.
# Changes nothing.
source "$LIBRARY/ports.sh"

for address in $ADDRESSES; do
  echo "$(port_answer "$address/$PORT") $address" &
done
wait
