"""Checks hypervisors before a run changes anything.

The provider fails only at its first resource, while other hypervisors are changed already, and
prints no fix. With an inactive pool, it waits for twenty minutes.
"""

import asyncio
from collections.abc import Iterable

import pulumi

from etcd_cluster.common.invocation import manual_page, pulumi_line, quoted_pulumi
from etcd_cluster.common.text_layout import paragraphs, with_commands
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.moves import refuse_moved_volumes
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm, recorded_prefix
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.preflight import HypervisorReport, check_hypervisors
from etcd_cluster.hypervisors.programs import check_programs
from etcd_cluster.hypervisors.virsh import connection_error, connection_problem, is_over_ssh
from etcd_cluster.preflight.finding import Finding, Level, finding_text, group_by_fix, problem_lines


async def refuse_unfit_hypervisors(spec: ClusterSpec, state: RecordedState) -> None:
    """Check the hypervisors and print warnings. Raise RunError with every error and its fix."""
    refuse_moved_volumes(spec, state)
    if not spec.configuration.probe:
        return
    report = await _read_report(spec, state)
    refusals = _lines(report.findings, "error")
    for name, error in report.unread.items():
        if problem := connection_problem(name, spec.hypervisors[name].uri, error):
            refusals.append(problem)
        else:
            messages.warn(
                f"the hypervisor {name} was not checked, because virsh cannot read it "
                f"({manual_page('vms')}): {error}"
            )
    for line in _lines(report.findings, "warning"):
        messages.warn(line)
    if refusals:
        raise _failed_check(*refusals)
    for line in report.reservations:
        messages.inform(line)
    if spec.machine.protect_data and not (state.is_bootstrapped or pulumi.runtime.is_dry_run()):
        messages.inform(_first_run_text())


async def _read_report(spec: ClusterSpec, state: RecordedState) -> HypervisorReport:
    """Check the hypervisors; only their SSH access if no VM or address reservation is new."""
    vms = {name: RecordedVm(name, spec, state).work for name in spec.vm_members}
    creates_vms = any(vm.domain for vm in vms.values())
    if creates_vms and (missing := check_programs(("virsh", "mkisofs", "xsltproc"))):
        raise _failed_check(missing.text)
    if creates_vms or any(vm.reservation for vm in vms.values()):
        return await check_hypervisors(spec, vms, recorded_prefix(state))
    uris = {name: spec.hypervisors[name].uri for name in spec.used_hypervisors}
    remote = [name for name in uris if is_over_ssh(uris[name])]
    errors = await asyncio.gather(*(connection_error(uris[name]) for name in remote))
    unread = {name: error for name, error in zip(remote, errors, strict=True) if error}
    return HypervisorReport(findings=(), unread=unread, reservations=())


def _failed_check(*problems: str) -> pulumi.RunError:
    heading = "the preflight for the VMs found these errors:"
    return messages.RefusedRunError(paragraphs([heading, *problems, "Then run the command again."]))


def _lines(findings: Iterable[Finding], level: Level) -> list[str]:
    return [
        finding_text(
            paragraphs(f"hypervisor {line}" for line in problem_lines(group)), group[0].fix
        )
        for group in group_by_fix(finding for finding in findings if finding.level == level)
    ]


def _first_run_text() -> str:
    return with_commands(
        f"If this first run fails, {quoted_pulumi('up')} continues it. "
        f"To abandon it, run {quoted_pulumi('destroy')}. "
        "For each data volume that it reports, run this in the project directory",
        pulumi_line("state", "unprotect", "URN"),
    )
