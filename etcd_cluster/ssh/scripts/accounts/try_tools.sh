# shellcheck shell=bash
# Fails unless the tools certificate of this host has etcd's role root. Needs ENDPOINT.
source "$LIBRARY/etcdctl.sh"

here --command-timeout=10s user list >/dev/null
