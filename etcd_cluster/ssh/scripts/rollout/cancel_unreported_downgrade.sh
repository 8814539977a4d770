# shellcheck shell=bash
# Cancels a downgrade, if one is enabled, at the member ENDPOINT, which runs etcd 3.5.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/locks.sh"

cancel() { as_root --dial-timeout=2s --command-timeout=5s downgrade cancel 2>&1 || true; }

lock
# etcdctl 3.5 has no `downgrade`. A member that was downgraded still has the later release.
ETCDCTL=$(compgen -G "$ROOT/releases/3.6.*/etcdctl" | tail -n 1) || exit 0
# etcd 3.5 cancels, but never answers (etcdserver/apply.go). Only the next request shows the result.
cancel >/dev/null
answer=$(cancel)
[[ "$answer" == *"no inflight downgrade job"* ]] || fault 1 etcd_error output="$answer"
