# shellcheck shell=bash
# Prints the ID of each process of Patroni, also in a container. Changes nothing.

is_patroni() { # PROGRAM ARGUMENTS...
  if [[ "${1##*/}" == *python* ]]; then
    shift
    while [[ "${1:-}" == -* ]]; do shift; done
  fi
  [[ "/${1:-}" =~ /patroni(\.py)?$ ]]
}

for process in /proc/[0-9]*; do
  mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
  if ((${#words[@]})) && is_patroni "${words[@]}"; then echo "${process##*/}"; fi
done
