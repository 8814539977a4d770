# shellcheck shell=bash
# Stops the member, and reboots its host. It is one script, so that a killed run leaves no stopped
# member.
source "$LIBRARY/forced_cluster.sh"
source "$LIBRARY/frozen.sh"
source "$LIBRARY/locks.sh"

lock
lock_maintenance
require_no_forced_cluster
trap '' HUP PIPE
systemctl enable --quiet --no-reload etcd.service
stop_if_frozen
systemctl stop etcd.service
# The shutdown can end systemctl with a signal.
if answer=$(systemctl reboot 2>&1) || (($? > 128)); then exit 0; fi
systemctl start --no-block etcd.service
fault 66 no_reboot output="$answer"
