# shellcheck shell=bash
# Runs PROGRAM, one of the programs for backups, with ARGUMENTS, one a line. Answers each line on
# descriptor 3 with the progress since the last answer, and at the end with the exit code and the
# output. Interrupts the program when this run or its connection ends, or after SILENCE seconds
# without a line. Takes no lock: the cluster can be changed meanwhile.
file="$ROOT/backup/bin/$PROGRAM"
[[ -x "$file" ]] || fault 65 not_installed path="$file"
scratch=$(mktemp -d "$TMPDIR/etcd-backup.XXXXXX")
work="" partial="" arguments=()
[[ -z "$ARGUMENTS" ]] || mapfile -t arguments <<<"$ARGUMENTS"

# shellcheck disable=SC2329  # the trap calls it
interrupt() { # restic needs some time to remove its lock from the store
  local _
  if [[ -n "$work" ]] && kill -INT -- "-$work" 2>/dev/null; then
    for _ in {1..300}; do
      kill -0 -- "-$work" 2>/dev/null || break
      sleep 0.1
    done
    kill -KILL -- "-$work" 2>/dev/null || true
  fi
  rm -rf "$scratch"
}
trap interrupt EXIT

command=("$file")
if [[ -n "${LOGIN:-}" && -e "$ROOT/backup/credentials" ]] &&
  ! cmp -s "$ROOT/backup/credentials" <(printf %s "$LOGIN"); then
  # Only this program sees the login of the configuration. The files of the host do not change.
  (umask 077 && printf %s "$LOGIN" >"$scratch/login")
  # shellcheck disable=SC2016  # for the inner shell
  command=(unshare --mount bash -c 'mount --bind "$1" "$2" && exec "${@:3}"' login "$scratch/login"
    "$ROOT/backup/credentials" "$file")
fi

: >"$scratch/progress"
exec 4<"$scratch/progress"
set -m # a process group of its own, which does not ignore interrupts
"${command[@]}" "${arguments[@]}" >"$scratch/output" 2>>"$scratch/progress" 3<&- 4<&- &
work=$!
set +m
echo started

while read -r -t "$SILENCE" -u 3 _; do
  ended="" code=0
  kill -0 "$work" 2>/dev/null || ended=yes # looked at first, so that no line is missing
  while IFS= read -r line <&4; do
    printf '> %s\n' "$partial$line"
    partial=""
  done
  partial+=$line
  if [[ -n "$ended" ]]; then
    wait "$work" || code=$?
    printf '%s\n%s\n' "$code" "$(<"$scratch/output")"
  fi
  echo .
done
