"""Scripts and script variables that several steps share."""

from etcd_cluster.etcd.firewall import ClusterFiles
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired

ETCDCTL_SHARE = 0.9  # fraction of limits.step, so that etcdctl reports its error before the timeout


def etcdctl_seconds(desired: Desired) -> str:
    """Return the timeout in seconds for one long etcdctl request, such as a snapshot."""
    return str(int(ETCDCTL_SHARE * desired.limits.step))


def firewall_variables(files: ClusterFiles) -> dict[str, str]:
    """Return the script variables with the firewall rules, /etc/hosts block and endpoints."""
    return {
        "HOSTS_BLOCK": files.hosts,
        "ENDPOINTS": files.endpoints,
        "FIREWALL": files.firewall,
        "FIREWALL_SERVICE": files.service,
    }


def switch_script(desired: Desired, name: str, *, restarted: bool) -> Script:
    """Return the script that activates the member's desired release, settings and certificates."""
    file_set = desired.target(name).file_set
    variables = {"RESTARTED": "yes" if restarted else "no", **file_set.variables}
    return Script("switch_file_set", variables)


def start_and_wait_script(desired: Desired) -> Script:
    """Return the script that starts a member, and waits until it answers other members."""
    return Script("await_serving", {"METRICS": str(desired.metrics_port)})
