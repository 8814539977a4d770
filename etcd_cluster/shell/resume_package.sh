# shellcheck shell=bash
# Finishes an installation with apt that was stopped. Until then, apt installs nothing, and the
# program can exist without its configuration. Needs packages.sh.

resume_package() { # NAME PROGRAM
  local status
  status=$(dpkg-query --show --showformat="\${Status}" "$1" 2>/dev/null) || true
  [[ "$status" == *@(unpacked|half-)* ]] || ! command -v "$2" >/dev/null || return 0
  (umask 022 && DEBIAN_FRONTEND=noninteractive dpkg --configure --pending) </dev/null &>/dev/null || true
  [[ "$status" != *half-installed ]] || install_package "$1" >/dev/null || true
}
