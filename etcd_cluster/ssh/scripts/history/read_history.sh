# shellcheck shell=bash
# Prints the history that this host keeps. Changes nothing; needs ROOT.

[[ ! -f "$ROOT/history" ]] || tail -c 8M "$ROOT/history"
