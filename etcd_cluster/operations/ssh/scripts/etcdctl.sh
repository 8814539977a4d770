# shellcheck shell=bash
# Runs etcdctl for one change, at the member ENDPOINT. ARGUMENTS are separated by spaces and contain
# none.
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"

lock
read -ra words <<<"$ARGUMENTS"
here --dial-timeout=2s --command-timeout=10s "${words[@]}"
