# shellcheck shell=bash
# An etcd that the kernel does not run, after SIGSTOP. Silence is no proof of that:
# etcd is also silent while it reads a long log, defragments, or waits for a slow disk.

is_frozen() { # PROPERTIES of the unit, with MainPID
  local file before="" after=""
  [[ "$1" =~ MainPID=([1-9][0-9]*) ]] || return 1
  file=/proc/${BASH_REMATCH[1]}/stat
  read -r before 2>/dev/null <"$file" || return 1
  [[ "${before##*) }" == T* ]] || return 1
  # Some tools stop a process for a moment. The line has its state and its CPU time.
  sleep 1
  read -r after 2>/dev/null <"$file" && [[ "$after" == "$before" ]]
}

# A frozen etcd does not act on SIGTERM, so systemd would wait 90 s for it. It is not continued
# either: some releases then answer waiting reads with old data. Its log is on the disk already.
stop_if_frozen() {
  is_frozen "$(systemctl show etcd.service -p MainPID)" || return 0
  systemctl kill --signal=KILL etcd.service || true
  systemctl stop etcd.service
}
