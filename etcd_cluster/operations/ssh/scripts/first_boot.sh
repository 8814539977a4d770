# shellcheck shell=bash
# Waits until cloud-init has configured this VM, for at most WAIT_SECONDS. It restarts sshd at the
# first boot, some seconds after sshd has accepted the first login.
while ((SECONDS < WAIT_SECONDS)); do
  [[ -n "$(systemctl list-jobs --no-legend cloud-config.service)" ]] || break
  sleep 1
done
