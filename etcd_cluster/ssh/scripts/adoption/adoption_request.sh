# shellcheck shell=bash
# Runs etcdctl at an etcd that is not taken over yet. ARGUMENTS are separated by spaces.
source "$LIBRARY/adoption_etcdctl.sh"
source "$LIBRARY/locks.sh"

lock
read -ra words <<<"$ARGUMENTS"
ask_former "${words[@]}"
