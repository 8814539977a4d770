# shellcheck shell=bash
# Locks of a host. The kernel releases a lock when its descriptor is closed.

# Every user who can open a lock file can lock it, so only root may open it.
open_lock() { # DESCRIPTOR FILE
  hash flock || exit # callers take each failure of flock for a lock of somebody else
  (umask 077 && : >>"$2")
  chmod 0600 "$2"
  eval "exec $1>>\"\$2\""
}
