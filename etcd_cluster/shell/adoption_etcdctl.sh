# shellcheck shell=bash
# etcdctl for an etcd that is not taken over yet: it accepts only certificates of its own authority.
# Needs FORMER_ETCDCTL, ENDPOINT, SECONDS_EACH, CLIENT_CA, and TOOLS_CRT and TOOLS_KEY.
source "$LIBRARY/no_proxy.sh"

unset "${!ETCDCTL_@}" # etcdctl rejects a flag if its variable is set too

ask_former() { # ARGUMENTS...
  timeout -k 1 "$((SECONDS_EACH + 1))" "$FORMER_ETCDCTL" --endpoints="$ENDPOINT" \
    --dial-timeout="${SECONDS_EACH}s" --command-timeout="${SECONDS_EACH}s" \
    --cacert="$CLIENT_CA" --cert="$TOOLS_CRT" --key="$TOOLS_KEY" "$@"
}
