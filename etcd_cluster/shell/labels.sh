# shellcheck shell=bash
# SELinux. A file keeps its label when it is renamed, and a new file system has no labels.

# restorecon prints its error. That stops a script only where a wrong label can do harm.
restore_labels() { # PATH...
  type -P restorecon >/dev/null || return 0
  restorecon "$@" >/dev/null || [[ "$(getenforce 2>/dev/null)" != Enforcing ]]
}
