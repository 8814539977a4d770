# shellcheck shell=bash
# Prints what a stack takes from this host when it adopts the cluster: the record of a member that
# is taken over already, and the store and the password of its backups. Changes nothing.
source "$LIBRARY/adoption_reports.sh"

for file in former/member.json backup/{settings,repository,password}; do
  if [[ -f "$ROOT/$file" ]]; then print_value "${file##*/}" <"$ROOT/$file"; fi
done
