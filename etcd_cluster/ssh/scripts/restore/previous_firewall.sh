# shellcheck shell=bash
# Prints the firewall rules that the host had before the restore, if it had any. Changes nothing.

rules="$ROOT/firewall.nft"
[[ ! -e "$ROOT/restore/begun.json" ]] || rules="$ROOT/restore/undo/firewall.nft"
[[ ! -f "$rules" ]] || cat "$rules"
