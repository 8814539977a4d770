"""The files on every host that depend on the list of members, as firewall.sh needs them."""

from etcd_cluster.etcd.firewall import ClusterFiles


def firewall_variables(texts: ClusterFiles) -> dict[str, str]:
    """The variables of the script."""
    return {
        "HOSTS_BLOCK": texts.hosts,
        "ENDPOINTS": texts.endpoints,
        "FIREWALL": texts.firewall,
        "FIREWALL_SERVICE": texts.service,
    }
