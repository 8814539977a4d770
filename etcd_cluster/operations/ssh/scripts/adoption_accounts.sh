# shellcheck shell=bash
# Like accounts.sh, for an etcd that is not taken over yet. etcd 3.4 has no `auth status`, so
# IS_ENABLED says whether authentication is on.
source "$LIBRARY/accounts.sh"
source "$LIBRARY/adoption_etcdctl.sh"

ask() { ask_former "$@"; }

list_names user && list_names role || exit 0
printf 'status\t{"enabled":%s}\t\n' "$IS_ENABLED"
print_accounts
[[ "$IS_ENABLED" != true ]] || print_logins
