# shellcheck shell=bash
# SELinux. A file keeps its label when it is renamed, and a new file system has no labels.

restore_labels() { # PATH...
  if type -P restorecon >/dev/null; then restorecon "$@" &>/dev/null || true; fi
}
