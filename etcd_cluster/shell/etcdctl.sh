# shellcheck shell=bash
# etcdctl with the tools certificate of this host. The environment does not change what it does.
source "$LIBRARY/no_proxy.sh"

unset "${!ETCDCTL_@}" # etcdctl rejects a flag if its variable is set too
ETCDCTL=$ROOT/current/bin/etcdctl
AS_TOOLS=(
  --cacert="$ROOT/ssl/client-ca.crt" --cert="$ROOT/ssl/tools.crt" --key="$ROOT/ssl/tools.key"
)

etcdctl_at() { # ENDPOINTS ARGUMENTS...: a flag in the arguments replaces the one here
  "$ETCDCTL" --endpoints="$1" --dial-timeout=5s "${AS_TOOLS[@]}" "${@:2}"
}

here() { etcdctl_at "$ENDPOINT" "$@"; } # ARGUMENTS...: asks the member ENDPOINT
