# shellcheck shell=bash
# Prints the time of this host.
date +%s.%N
