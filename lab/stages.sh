# shellcheck shell=bash
# Runs the stages of a long command. Prints the progress of each, and keeps its output in the directory $logs.

report() { printf '%4d s  %s\n' "$SECONDS" "$*"; }

# report_while_running TITLE STARTED: prints each line of standard input until that is closed, and the elapsed time after
# each minute without a line.
report_while_running() {
  local line
  while true; do
    if IFS= read -r -t "${LAB_PROGRESS_SECONDS:-60}" line; then
      printf '        %s\n' "$line"
    elif (($? > 128)); then
      report "$1: still running after $((SECONDS - $2)) s"
    else
      return 0
    fi
  done
}

# run_logged LOG COMMAND...: only this shell keeps its standard output open, so a daemon of COMMAND does not.
# If `shows_log` is set, it prints the log while COMMAND writes it.
run_logged() {
  local shell=$BASHPID
  : >"$1"
  [[ -z ${shows_log:-} ]] || tail --lines +1 --follow --sleep-interval 0.2 --pid "$shell" "$1" 9<&- &
  ("${@:2}") >>"$1" 2>&1 </dev/null 9<&-
  return
}

# stage LOG TITLE COMMAND...: runs COMMAND without the caller's lock. After a failure, prints the end of LOG.log.
# If COMMAND is a function, `set -e` has no effect in it.
stage() {
  local log=${logs:?}/$1.log title=$2 started=$SECONDS
  report "$title ..."
  if run_logged "$log" "${@:3}" | report_while_running "$title" "$started"; then
    report "$title: done in $((SECONDS - started)) s"
    return
  fi
  report "$title: failed. The end of $log:"$'\n'"$(tail -n 60 "$log" | sed 's/^/    /')" >&2
  return 1
}

# together FUNCTION...: runs the functions at the same time, each to its end. Fails if one of them fails.
# They form a pipeline, because jobs in the background ignore Ctrl-C.
together() {
  (($#)) || return 0
  # shellcheck disable=SC2260 # nothing goes through the pipe
  { "$1" >&7 7>&- | together "${@:2}"; } 7>&1
}
