# shellcheck shell=bash
# Prints those of the TARGETS to which large packets are lost. Changes nothing.
source "$LIBRARY/packets.sh"

# shellcheck disable=SC2086  # one argument for each target
lost_packets $TARGETS
