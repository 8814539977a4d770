# shellcheck shell=bash
# etcdctl in programs that people start. Unlike in etcdctl.sh, their variables ETCDCTL_* count.
source "$LIBRARY/for_programs.sh"
source "$LIBRARY/no_proxy.sh"

# shellcheck disable=SC2034  # used by `fail`
ERROR_PREFIX="${0##*/}: "
[[ -r "$ROOT/ssl/tools.key" ]] || fail "only root and the group etcd can run this command: use \
'sudo $0', or add your user to the group etcd"
[[ -r "$ROOT/endpoints" ]] || fail "$ROOT/endpoints does not exist, so this host belongs to no \
cluster yet. Run 'pulumi up' first"

: "${ETCDCTL_ENDPOINTS:=$(<"$ROOT/endpoints")}"
: "${ETCDCTL_CACERT:=$ROOT/ssl/client-ca.crt}"
: "${ETCDCTL_CERT:=$ROOT/ssl/tools.crt}"
: "${ETCDCTL_KEY:=$ROOT/ssl/tools.key}"
export ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
HERE=https://127.0.0.1:${ETCDCTL_ENDPOINTS##*:} # the member of this host; all have the same port

etcdctl() { "$ROOT/current/bin/etcdctl" "$@"; } # ARGUMENTS...: asks all members

here() { ETCDCTL_ENDPOINTS=$HERE etcdctl "$@"; } # ARGUMENTS...: asks the member of this host
