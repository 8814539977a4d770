# shellcheck shell=bash
# Prints the addresses that this host finds for each of NAMES. Changes nothing. Needs SECONDS_EACH.
source "$LIBRARY/adoption_reports.sh"

read -ra words <<<"$NAMES"
for name in "${words[@]}"; do
  { timeout "$SECONDS_EACH" getent ahosts -- "$name" || true; } | cut -d' ' -f1 | print_value "$name" &
done
wait
