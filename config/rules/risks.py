"""Warnings about valid but risky configurations. `pulumi up` prints and `status` repeats them."""

from collections import defaultdict
from collections.abc import Iterator
from urllib.parse import urlsplit

from etcd_cluster.config.hosts import LibvirtMember
from etcd_cluster.config.rules.compaction import compaction_warnings
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.versions import authentication_fault, known_fault


def risk_warnings(spec: ClusterSpec) -> list[str]:
    """Return warnings for bugs of the release, missing compaction and other risks."""
    return [*_release_faults(spec), *compaction_warnings(spec), *unaccepted_risks(spec)]


def _release_faults(spec: ClusterSpec) -> Iterator[str]:
    if fault := known_fault(spec.version):
        yield fault
    has_limits = any(one.access and one.access.prefixes for one in spec.clients.values())
    if (
        spec.configuration.authentication
        and has_limits
        and (fault := authentication_fault(spec.version))
    ):
        yield fault


def unaccepted_risks(spec: ClusterSpec) -> list[str]:
    """Return warnings for no backups or a quorum-critical hypervisor, unless `allow` has them."""
    risks = dict(_risks(spec))
    return [
        f"{description}. To accept this risk, add {consent} to the list `allow`"
        for consent, description in risks.items()
        if consent not in spec.configuration.allow
    ]


def _risks(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    if spec.backup is None:
        yield "no_backups", f"{spec.name} has no backups, so deleted data is lost. Set `backup`"
    members_by_machine = defaultdict(list)
    for name, member in sorted(spec.members.items()):
        if isinstance(member, LibvirtMember):
            machine = urlsplit(spec.hypervisors[member.hypervisor].uri).hostname
            members_by_machine[machine or "localhost"].append(name)
    survived = (len(spec.members) - 1) // 2
    for machine, names in members_by_machine.items():
        if len(names) > survived > 0:
            description = (
                f"{spec.name} loses its quorum if the hypervisor {machine} fails, because it runs "
                f"{', '.join(names)}. Put at most {survived} of the members on each hypervisor"
            )
            yield "one_hypervisor", description
