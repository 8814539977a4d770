# shellcheck shell=bash
# This is ROOT/former/give-back, which an administrator runs. So it prints sentences. Needs what
# adoption_return.sh needs, METRICS_PORT, and of the former etcd: its PROGRAM, its MINOR version,
# its QUOTA option, and the paths that it NEEDS, one on a line.
source "$LIBRARY/adoption_return.sh"
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/metrics.sh"

refuse() { # REASON [CODE]
  echo "The member was not given back: $1."
  exit "${2:-3}"
}

lock_out_runs() { # a run may have stopped another member, or may stop one next
  open_lock 6 "$HELD"
  flock -n 6 || refuse "this host is locked by $(<"$HELD"). Run the command again after that run" 75
  echo "$KEPT/give-back" >"$HELD"
}

metrics() { read_metrics "$METRICS_PORT"; }

cluster_version() { metrics | sed -n 's/^etcd_cluster_version{cluster_version="\(.*\)"} 1$/\1/p'; }

# A member that was given back refuses the certificates of this program. So its connections count.
require_other_members() {
  local size connected
  if ! size=$(here member list 2>/dev/null | grep -c ', false$'); then
    [[ "$(metrics)" != *$'\netcd_server_has_leader 0'* ]] || return 0 # no quorum can be lost
    refuse "the other members were not checked, because 'etcdctl member list' fails on this host. \
Repair that first"
  fi
  connected=$(metrics | grep -c '^etcd_network_active_peers{.*} 1$') || true
  ((connected >= size - 1 || connected > size / 2)) ||
    refuse "only $connected of the $((size - 1)) other members are connected, so the cluster would lose \
its quorum. Repair them first"
}

require_readable_data() {
  local version
  [[ "$(readlink "$ROOT/current/ssl")" == *-former ]] ||
    refuse "it does not use its former certificates any more"
  grep -qF "\"$TOKEN\"" "$ROOT/identity.json" || refuse "the cluster was restored after its adoption"
  version=$(cluster_version)
  [[ -n "$version" ]] || refuse "it does not answer, so the version of its data is not known"
  [[ "$version" == "$MINOR" ]] || refuse "the data has the version $version, which etcd $MINOR cannot read"
  [[ "$(new_home)" -ef "$ROOT/data" ]] || refuse "its data is not in $(new_home) any more"
}

# One member above its quota raises an alarm, and then the whole cluster refuses writes.
require_room() {
  local size limit=$((QUOTA ? QUOTA : 2 << 30)) # 0 is the default of etcd, and less is no limit
  size=$(metrics | awk '$1 == "etcd_mvcc_db_total_size_in_bytes" { printf "%.0f", $2 }')
  ((limit < 0 || ${size:-0} < limit)) ||
    refuse "the database has $((size >> 20)) MiB, and the former etcd would stop all writes of the \
cluster at $((limit >> 20)) MiB. Make the database smaller first"
}

require_starter() {
  [[ "$STARTER" == pod || -x "$PROGRAM" ]] || refuse "$PROGRAM does not exist any more"
  [[ "$STARTER" != stack || -d "$ROOT/revisions/$FORMER_REVISION" ]] ||
    refuse "its former revision does not exist any more"
  if [[ "$STARTER" == pod && "$(systemctl show -p LoadState --value kubelet.service)" == loaded ]]; then
    systemctl is-active --quiet kubelet.service || refuse "the kubelet does not run. Start it first"
  fi
}

require_former_files() { # `kubeadm reset` deletes the certificates
  local path missing=""
  while IFS= read -r path; do
    [[ -e "$path" || -e "$KEPT/files$path" ]] || missing+=" $path"
  done <<<"$NEEDS"
  [[ -z "$missing" ]] ||
    refuse "the former etcd needs these paths, which do not exist:$missing. Put them back first. \
$KEPT/credentials has its certificates and keys"
}

report_failure() {
  local log="journalctl -u etcd"
  [[ "$STARTER" != pod ]] || log="journalctl -u kubelet"
  echo "The member was not given back: the former etcd did not serve within $START_SECONDS s. Check '$log'."
  if [[ "$(<"$KEPT/stage")" == taken* ]] && await is_member_serving; then
    echo "The member runs with this program again, and serves clients."
  else
    echo "The member does not serve clients. Run 'pulumi up'."
  fi
  exit 1
}

is_member_serving() { here get health --keys-only &>/dev/null; }

cd / # not on the disk of the data
lock_out_runs
lock
if [[ "$(<"$KEPT/stage")" == taken* ]]; then
  require_readable_data
  require_room
  require_former_files
  require_starter
  require_other_members
  save_member
fi
echo "Stopping the member, and waiting for the former etcd. If this is interrupted, run 'pulumi up'."
try_former
[[ ! -e "$KEPT" ]] || report_failure
echo "The former etcd serves clients."
