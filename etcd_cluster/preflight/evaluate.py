"""Runs all preflight checks, and decides which findings stop a run. Pure."""

from collections.abc import Iterator

from etcd_cluster.advice.actions import AGAIN, REFRESH, UP, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import NO_HOST_CHANGED
from etcd_cluster.preflight import (
    adoption,
    advice,
    firewall_checks,
    host_checks,
    network_checks,
    programs,
    sandboxes,
)
from etcd_cluster.preflight.facts import GatheredFacts, UnreachableHost
from etcd_cluster.preflight.finding import Finding, error, findings_table
from etcd_cluster.state.desired import Desired, DesiredMember

REPAIR_HOST = f"fix the cause on the host. {manual_page('systems')} lists what a host needs"


def all_findings(desired: Desired, gathered: GatheredFacts) -> tuple[Finding, ...]:
    """Run the preflight checks on the gathered host facts, except those in preflight.skip.

    Errors become warnings on hosts where the member already runs.
    """
    findings = []
    for target in desired.members:
        is_running = target.name in gathered.hosts and gathered.hosts[target.name].is_running
        for finding in _check_host(target, desired, gathered):
            if finding.check in desired.preflight.skip:
                continue
            level = "warning" if is_running and finding.level == "error" else finding.level
            findings.append(copy_with(finding, host=target.name, level=level))
    return tuple(findings)


def _check_host(
    target: DesiredMember, desired: Desired, gathered: GatheredFacts
) -> Iterator[Finding]:
    name = target.name
    if name in gathered.unreachable:
        yield from _check_without_facts(target, desired, gathered.unreachable[name])
    if name not in gathered.hosts:
        return
    facts = gathered.hosts[name]
    if process := adoption.former_process(facts, desired.peer_port):
        facts = adoption.without_former_etcd(facts)
        if not desired.adopt:
            yield adoption.former_etcd_error(process)
    if name in gathered.failed_scripts:
        yield error("system", gathered.failed_scripts[name], REPAIR_HOST)
    yield from host_checks.check_system(target, facts)
    yield from host_checks.check_etcdctl_link(facts)
    yield from programs.check_programs(target, facts, desired.preflight)
    yield from _check_restrictions(name, desired, gathered)
    yield from host_checks.check_architecture(facts, gathered.hosts)
    if not process:  # an adoption compares the configured name with that of the running member
        yield from host_checks.check_name(target, facts)
    yield from host_checks.check_address(target, facts)
    yield from network_checks.check_ports(facts, desired.ports)
    yield from firewall_checks.check_firewalls(name, desired, gathered)
    yield from network_checks.check_connections(name, desired, gathered)
    yield from network_checks.check_unanswered(name, gathered)
    yield from network_checks.check_large_packets(name, gathered)
    yield from network_checks.check_round_trip(name, gathered, desired.preflight.heartbeat)
    yield from network_checks.check_source_address(name, target.address, gathered)
    yield from network_checks.check_clock(name, gathered)
    yield from network_checks.check_operator_clock(name, gathered, desired)
    # A new machine has not had the time to synchronise its clock.
    if name in desired.preflight.existing and not desired.preflight.timed:
        yield from network_checks.check_time_service(facts)
    yield from network_checks.check_download(name, gathered, desired.preflight.url)
    yield from network_checks.check_upload(name, gathered)
    yield from host_checks.check_free_space(target, facts, desired)
    yield from host_checks.check_writable(facts)
    yield from host_checks.check_memory(facts, desired.preflight.quota)
    yield from host_checks.check_data_directory(target, facts)
    yield from host_checks.check_copy(target, facts, desired)
    yield from host_checks.check_latency(facts)
    yield from host_checks.check_leftovers(facts)
    if is_before_bootstrap(gathered) and not desired.adopt:
        yield from host_checks.check_previous_data(facts)


def _check_restrictions(name: str, desired: Desired, gathered: GatheredFacts) -> Iterator[Finding]:
    """Check for limits typical of containers: a read-only /etc/hosts, failing systemd sandboxes.

    Failures are errors only for a new cluster, and otherwise warnings. An existing cluster may work
    on such a host, for example with a systemd drop-in that the sandbox test ignores.
    """
    is_new = is_before_bootstrap(gathered) and not desired.adopt
    for finding in (
        *host_checks.check_hosts_file(gathered.hosts[name]),
        *sandboxes.check_sandboxes(gathered.failed_sandboxes.get(name, ())),
    ):
        yield finding if is_new else copy_with(finding, level="warning")


def _check_without_facts(
    target: DesiredMember, desired: Desired, host: UnreachableHost
) -> Iterator[Finding]:
    if host.lacks:
        manager = host.package_manager
        yield from programs.check_missing(target, host.lacks, manager, desired.preflight)
    elif host.script_failed:
        yield error("ssh", host.why, REPAIR_HOST)
    else:
        yield error("ssh", host.why, advice.login_advice(target))


def is_before_bootstrap(gathered: GatheredFacts) -> bool:
    """Return whether the cluster is yet to be created: no reachable host has a member."""
    return not any(
        facts.is_running or "identity.json" in facts.marks for facts in gathered.hosts.values()
    )


def blocking_errors(
    findings: tuple[Finding, ...],
    desired: Desired,
    gathered: GatheredFacts,
    names: set[str],
    *,
    again: bool = False,
) -> tuple[Finding, ...]:
    """Return the error findings that prevent installing the members in `names`.

    Errors on these members' own hosts count. Before the cluster is created, errors on the other
    hosts count too, except that a new machine is unreachable: it may still be booting. With
    `again`, the members have passed the preflight before, and an unreachable host never counts,
    because the cluster may work without it.
    """

    def is_blocking(finding: Finding) -> bool:
        if finding.level != "error":
            return False
        is_unreachable = finding.check == "ssh" and not gathered.unreachable[finding.host].refuses
        if is_unreachable and again:
            return False
        if finding.host in names:
            return True
        if is_unreachable and finding.host not in desired.preflight.existing:
            return False
        return is_before_bootstrap(gathered)

    return tuple(filter(is_blocking, findings))


def preflight_refusal(
    findings: tuple[Finding, ...], desired: Desired, gathered: GatheredFacts, member: str
) -> RefusalError:
    """Return the RefusalError with which the preflight of `member` reports these findings.

    Each member has its own preflight command, but the errors should be printed only once. If
    another member's command gathered the facts and fails too, the error only refers to that
    command.
    """
    errors = [finding for finding in findings if finding.level == "error"]
    gatherer = gathered.gathered_by
    if gatherer not in ("", member) and blocking_errors(findings, desired, gathered, {gatherer}):
        return RefusalError(f"see the errors of the preflight of {gatherer}.")
    fix = _options_to_pass(tuple(sorted({finding.host for finding in errors})), desired, gathered)
    refusal = RefusalError(f"the preflight found these errors:\n{findings_table(errors)}\n", *fix)
    return refusal.with_outcome(NO_HOST_CHANGED)


def _options_to_pass(names: tuple[str, ...], desired: Desired, gathered: GatheredFacts) -> Fix:
    """Return the ways to fix these hosts' preflight errors: repair them, or replace lost hosts."""
    # Slow to import, and only a refusal needs them.
    from etcd_cluster.state import observed, unreachable  # noqa: PLC0415

    follow = ByHand(task="repair_findings", text="follow each fix", members=names, is_stated=True)
    repair = fix_option(follow, AGAIN)
    silent = [name for name, host in gathered.unreachable.items() if not host.refuses]
    away = sorted(set(names).intersection(silent, desired.preflight.existing))
    if not away:
        refresh = fix_option(REFRESH, UP, when="a VM was deleted")
        has_silent_vm = any(desired.target(name).data_volume for name in {*names} & {*silent})
        return (repair, refresh) if has_silent_vm else (repair,)
    reasons = [
        observed.Unreachable(
            name=name,
            reason=host.why,
            has_other_host_key=host.has_other_host_key,
            has_login=host.is_slow,
        )
        for name, host in gathered.unreachable.items()
        if name in away
    ]
    observation = observed.Observation(hosts=(), unreachable=tuple(reasons))
    first = (
        repair if len(away) < len(names) else unreachable.bring_back_option(observation, desired)
    )
    return (first, *unreachable.options_if_still_away(observation, desired, away))
