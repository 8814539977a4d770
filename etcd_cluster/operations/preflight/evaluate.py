"""All findings of the preflight, and which of them stop a run. Pure."""

from collections.abc import Iterator

from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.preflight import host_checks, network_checks
from etcd_cluster.operations.preflight.facts import HostVisit, UnreachableHost
from etcd_cluster.operations.preflight.finding import Finding, error, findings_table
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, way

NO_ROUTE = ("Network is unreachable", "No route to host")


def all_findings(desired: Desired, look: HostVisit) -> tuple[Finding, ...]:
    """All findings, without the skipped checks. Errors become warnings on hosts where the member already runs."""
    found = []
    for target in desired.members:
        for one in _of(target.name, desired, look):
            live = target.name in look.hosts and look.hosts[target.name].running
            level = "warning" if live and one.level == "error" else one.level
            found.append(one.model_copy(update={"host": target.name, "level": level}))
    return tuple(one for one in found if one.check not in desired.preflight.skip)


def is_before_bootstrap(look: HostVisit) -> bool:
    """Whether no reachable host has a member yet."""
    return not any(facts.running or "identity.json" in facts.marks for facts in look.hosts.values())


def blocking_errors(
    found: tuple[Finding, ...],
    desired: Desired,
    look: HostVisit,
    names: set[str],
    *,
    again: bool = False,
) -> tuple[Finding, ...]:
    """The errors that stop the run of these members: those of their hosts, and before a bootstrap those of all hosts.

    Another unreachable host is an error only if it already exists: a new machine answers when it has booted. If members
    passed before (`again`), no unreachable host is an error: the cluster may work without this host.
    """

    def concerns(one: Finding) -> bool:
        unreachable = one.check == "ssh" and not look.unreachable[one.host].refuses
        if one.host in names:
            return not (again and unreachable)
        return is_before_bootstrap(look) and not (
            unreachable and (again or one.host not in desired.preflight.existing)
        )

    return tuple(one for one in found if one.level == "error" and concerns(one))


def preflight_refusal(
    found: tuple[Finding, ...], desired: Desired, look: HostVisit, member: str
) -> RefusalError:
    """The error. Only one member prints the table: the one that gathered the facts, if its run is stopped too."""
    hosts = tuple(sorted({one.host for one in found if one.level == "error"}))
    fix = way(ByHand(task="repair_findings", words="repair these errors", members=hosts), AGAIN)
    if look.gathered_by not in ("", member) and blocking_errors(
        found, desired, look, {look.gathered_by}
    ):
        return RefusalError(
            f"the errors in the table of {look.gathered_by} stop the run. Nothing was changed.", fix
        )
    return RefusalError(
        f"the errors in this table stop the run. Nothing was changed.\n{findings_table(found)}\n",
        fix,
    )


def _of(name: str, desired: Desired, look: HostVisit) -> Iterator[Finding]:
    target = desired.target(name)
    if name in look.unreachable:
        yield error(
            "ssh", look.unreachable[name].why, _how_to_connect(target, look.unreachable[name])
        )
    if name not in look.hosts:
        return
    facts = look.hosts[name]
    yield from host_checks.check_system(target, facts, pushed=not desired.preflight.url)
    yield from host_checks.check_architecture(
        facts, {other: look.hosts[other] for other in look.hosts if other != name}
    )
    yield from host_checks.check_name_and_address(name, target, facts)
    yield from network_checks.ports(facts, desired.ports)
    yield from network_checks.reach(name, look)
    yield from network_checks.large_packets(name, look)
    yield from network_checks.source(name, target.address, look)
    yield from network_checks.clock(name, look)
    # A new machine has not had the time to synchronise its clock.
    if name in desired.preflight.existing and not desired.preflight.timed:
        yield from network_checks.drift(facts)
    yield from network_checks.download(name, look, desired.preflight.url)
    yield from network_checks.upload(name, look)
    yield from host_checks.room(target, facts, desired)
    yield from host_checks.check_data_directory(target, facts)
    yield from host_checks.check_latency(facts)
    yield from host_checks.check_leftovers(facts)


def _how_to_connect(target: DesiredMember, unreachable: UnreachableHost) -> str:
    place = f"{target.host.address} port {target.host.port}"
    if any(words in unreachable.why for words in NO_ROUTE):
        other = (
            ""
            if target.data_volume
            else ". If SSH uses another address than etcd, set `ssh_address` or `jump`"
        )
        return f"make sure that the host runs, and that this machine has a route to {place}{other}"
    return (
        f"make sure that the user '{target.host.user}' can log in at {place}, and is root or can use sudo without a "
        "password"
    )
