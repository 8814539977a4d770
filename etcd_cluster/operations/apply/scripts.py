"""The scripts, and variables of scripts, that several steps share."""

from etcd_cluster.etcd.firewall import ClusterFiles
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired

ETCDCTL_SHARE = 0.9  # of limits.step: so etcdctl reports its error before the limit ends


def etcdctl_seconds(desired: Desired) -> str:
    """The time limit for one long request, such as a snapshot."""
    return str(int(ETCDCTL_SHARE * desired.limits.step))


def firewall_variables(files: ClusterFiles) -> dict[str, str]:
    """The files that depend on the list of members, as the scripts need them."""
    return {
        "HOSTS_BLOCK": files.hosts,
        "ENDPOINTS": files.endpoints,
        "FIREWALL": files.firewall,
        "FIREWALL_SERVICE": files.service,
    }


def switch_script(desired: Desired, name: str, *, restarted: bool) -> Script:
    """The script that switches the member to its desired file set."""
    file_set = desired.target(name).revision
    variables = {"RESTARTED": "yes" if restarted else "no", **file_set.variables}
    return Script("switch_file_set", variables)


def start_and_wait_script(desired: Desired) -> Script:
    """The script that starts a member, and waits until it answers other members."""
    return Script("await_serving", {"METRICS": str(desired.metrics_port)})
