# shellcheck shell=bash
# Prints whether authentication is on, and all users and roles. Changes none of them. Needs
# ENDPOINT, SECONDS_EACH, TEST_KEY and LOGINS. Of more than FEW, it prints only the names.
source "$LIBRARY/accounts.sh"
source "$LIBRARY/as_root.sh"

ask() { # only a list chooses the certificate: a failed login is no reason for another one
  local how=here
  [[ "$2" != list ]] || how=as_root
  "$how" --command-timeout="${SECONDS_EACH}s" "$@"
}

read_key() { here --command-timeout="${SECONDS_EACH}s" "$@" get "$TEST_KEY" --keys-only 2>&1; }

# CRITICAL: never run `auth status`. It is an entry in the log, and in an adoption, each member with
# etcd 3.4 crashes on it. etcdctl ignores a login if authentication is off. But etcd logs a failed
# one, so the server certificate comes first: its name is seldom a user.
has_authentication() {
  local answer
  is_denied "$SECONDS_EACH" --cert="$ROOT/ssl/server.crt" --key="$ROOT/ssl/server.key" && return 0
  answer=$(read_key --user=etcd-cluster:none) && return 1
  [[ "$answer" == *"authentication failed"* ]] || fault 66 etcd_error output="${answer##*$'\n'}"
}

# send_requests.sh can read them, unless `as_root` has chosen another certificate.
can_leave_to_one_connection() {
  (($(cat "$scratch/user" "$scratch/role" | wc -l) > FEW)) &&
    [[ "${AS_TOOLS[-1]}" == "--key=$ROOT/ssl/tools.key" ]] && type -P openssl >/dev/null
}

list_names user && list_names role || exit 0
authentication=off
if has_authentication; then authentication=on; fi
if can_leave_to_one_connection; then
  printf 'status\t%s\t\n' "$authentication"
  sed 's/^/unread user\t\t/' "$scratch/user"
  sed 's/^/unread role\t\t/' "$scratch/role"
else
  print_accounts "$authentication"
fi
