# shellcheck shell=bash
# Removes a timer and its service.

remove_timer_units() { # PATH of both files, without the suffix
  local name=${1##*/}
  systemctl disable --now --quiet "$name.timer" || true
  systemctl stop "$name.service" || true
  rm -f "$1".{service,timer}
  systemctl daemon-reload
  systemctl reset-failed "$name.service" 2>/dev/null || true
}
