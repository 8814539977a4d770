# shellcheck shell=bash
# Like accounts.sh, for an etcd that is not taken over yet. AUTHENTICATION is on or off.
source "$LIBRARY/accounts.sh"
source "$LIBRARY/adoption_etcdctl.sh"

ask() { ask_former "$@"; }

list_names user && list_names role || exit 0
print_accounts "$AUTHENTICATION"
