# shellcheck shell=bash
# The beginning of the programs that stay on a host. Tests set the variables ETCD_*.
# shellcheck disable=SC2034  # used by the programs
source "$LIBRARY/errors.sh"

ROOT=${ETCD_ROOT:-/opt/etcd}
HELD=${ETCD_HELD:-/run/etcd-operations.held} # locked while a run of the operator changes this host
MAINTENANCE=${ETCD_MAINTENANCE_LOCK:-/run/etcd-maintenance.lock}
RUN_DIRECTORY=${MAINTENANCE%/*}
