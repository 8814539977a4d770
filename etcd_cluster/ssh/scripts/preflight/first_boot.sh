# shellcheck shell=bash
# Waits for the stage of cloud-init that the unit STAGE runs, for at most WAIT_SECONDS. At the first
# boot, cloud-init restarts sshd some seconds after sshd has accepted the first login.
while ((SECONDS < WAIT_SECONDS)); do
  [[ -n "$(systemctl list-jobs --no-legend "$STAGE")" ]] || break
  sleep 1
done
