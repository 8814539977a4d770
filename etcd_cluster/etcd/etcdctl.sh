#!/usr/bin/env bash
# etcdctl for root and the group etcd, with the endpoints and certificates of this cluster. Flags
# and environment variables replace them.
# shellcheck source=check/lib
source /opt/etcd/check/lib
for word; do
  case "$word" in # etcdctl refuses a flag whose variable is set too
    --endpoints | --endpoints=*) unset ETCDCTL_ENDPOINTS ;;
    --cacert | --cacert=*) unset ETCDCTL_CACERT ;;
    --cert | --cert=*) unset ETCDCTL_CERT ;;
    --key | --key=*) unset ETCDCTL_KEY ;;
  esac
done
exec "$ROOT/current/bin/etcdctl" "$@"
