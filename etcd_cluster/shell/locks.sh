# shellcheck shell=bash
# The locks that the scripts of commands take.
source "$LIBRARY/lock_files.sh"

# A script calls this before it changes the host. It fails if this run has lost its
# lock to another run, for example while the operator's machine was suspended. Needs LOCK and RUN.
lock() {
  open_lock 9 "$LOCK"
  flock -w 20 9 || fault 75 host_locked
  [[ -z "$RUN" || ! -e "$HELD" || "$(<"$HELD")" == "$RUN" ]] || fault 75 lock_lost run="$(<"$HELD")"
}

lock_maintenance() { # it does not wait for long: the cluster may change meanwhile
  open_lock 7 "$MAINTENANCE"
  flock -w 1 7 || fault 65 maintenance_begun
}
