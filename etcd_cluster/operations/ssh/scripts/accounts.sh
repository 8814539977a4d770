# shellcheck shell=bash
# Prints whether authentication is on, and all users and roles. Changes none of them. Needs
# ENDPOINT, SECONDS_EACH and LOGINS.
source "$LIBRARY/accounts.sh"
source "$LIBRARY/as_root.sh"

ask() { as_root --command-timeout="${SECONDS_EACH}s" "$@"; }

list_names user && list_names role || exit 0
status=$(print_answer status "" auth status -w json)
echo "$status"
print_accounts
[[ "$status" != *true* ]] || print_logins
