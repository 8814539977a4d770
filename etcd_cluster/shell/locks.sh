# shellcheck shell=bash
# Locks of a host. The kernel releases a lock when its descriptor is closed.

# Every user who can open a lock file can lock it, so only root may open it.
open_lock() { # DESCRIPTOR FILE
  (umask 077 && : >>"$2")
  chmod 0600 "$2"
  eval "exec $1>>\"\$2\""
}

# A script of a command calls this before it changes the host. It fails if this run has lost its
# lock to another run, for example while the operator's machine was suspended. Needs LOCK and RUN.
lock() {
  open_lock 9 "$LOCK"
  flock -w 20 9 || stop_with 75 "another run changes this host. Wait until that run ends, then \
run the command again"
  [[ -z "$RUN" || ! -e "$HELD" || "$(<"$HELD")" == "$RUN" ]] ||
    stop_with 75 "this run has lost its lock to $(<"$HELD"). Run the command again"
}

lock_maintenance() { # for a command. It does not wait for long: the cluster may change meanwhile
  open_lock 7 "$MAINTENANCE"
  flock -w 1 7 || stop_with 65 "a backup or a drill has begun on this host"
}
