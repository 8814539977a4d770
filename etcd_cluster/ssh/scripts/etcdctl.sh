# shellcheck shell=bash
# Runs etcdctl for one change, at the member ENDPOINT. ARGUMENTS are separated by spaces and contain
# none.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/locks.sh"

lock
read -ra words <<<"$ARGUMENTS"
as_root --dial-timeout=2s --command-timeout=10s "${words[@]}"
