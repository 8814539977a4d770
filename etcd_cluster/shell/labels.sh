# shellcheck shell=bash
# SELinux. A file keeps its label when it is renamed, and a new file system has no labels.

# It fails only where a wrong label can keep etcd or systemd from a file.
restore_labels() { # PATH...
  local output
  type -P restorecon >/dev/null || return 0
  output=$(restorecon "$@" 2>&1) && return
  echo "restorecon cannot give $* its label of SELinux: ${output:-no error output}" >&2
  [[ "$(getenforce 2>/dev/null)" != Enforcing ]]
}
