# shellcheck shell=bash
# Runs the `reload` or `check` of a client. Prints its exit code, then the end of its output.
# Needs COMMAND, DIRECTORY, SECONDS_EACH.
source "$LIBRARY/links.sh"

# A daemon that the command starts would keep a pipe open, and with it the SSH session.
output=$(mktemp "$RUN_DIRECTORY/etcd-cluster.XXXXXX")
trap 'rm -f "$output"' EXIT
change_directory "$DIRECTORY"
PATH+=:/usr/local/sbin:/usr/local/bin # sudo of Enterprise Linux leaves them out
code=0
# The command can have a token, so it is no argument.
# shellcheck disable=SC2016  # the inner shell expands it
timeout --kill-after 2 "$SECONDS_EACH" bash -c 'eval "$(cat)"' \
  <<<"$COMMAND" >"$output" 2>&1 3<&- || code=$?
echo "$code"
tail -c 600 "$output"
