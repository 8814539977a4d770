"""Reports what would prevent a member from returning after a reboot or a restart. Pure."""

from collections.abc import Iterator

from etcd_cluster.advice.actions import UP, ByHand, OnHost, SetKey
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.state.causes import changed_files_fix, is_fix_of_cause, open_files_option
from etcd_cluster.state.finding import ClusterFinding, Trouble, member_finding
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.inventory import describe_missing
from etcd_cluster.state.member_list import installed_members
from etcd_cluster.state.observed import Observation, ObservedHost

FSTAB = "/etc/fstab"


def changed_files(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding for each member whose installed files were edited on its host."""
    installed = installed_members(observation)
    for name, inspection in observation.inspections.items():
        host = observation.reached.get(name)
        if not host or not inspection.changed or not (host.status or host in installed):
            continue
        files_were = "these files were" if len(inspection.changed) > 1 else "this file was"
        message = f"{files_were} changed on the host: {', '.join(inspection.changed)}"
        fix = changed_files_fix(name, inspection)
        if not is_fix_of_cause(fix, host, observation):
            yield member_finding("changed_files", (name,), message, fix)


def boot_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield findings for members that would not serve after a reboot."""
    for host in installed_members(observation):
        if inspection := observation.inspections.get(host.name):
            for kind, message, fix in _problems(host, inspection):
                if not is_fix_of_cause(fix, host, observation):
                    yield member_finding(kind, (host.name,), message, fix)


def _problems(
    host: ObservedHost, inspection: Inspection
) -> Iterator[tuple[Trouble, str, tuple[FixOption, ...]]]:
    if host.disabled:
        units = ", ".join(host.disabled)
        yield "disabled", f"the next boot does not start {units}", (fix_option(UP),)
    files = (host.wrong_owner_of,) if host.has_wrong_owner else inspection.unreadable
    if files and not host.noexec:  # that has its own cause and fix
        message = f"etcd cannot start again: the user etcd cannot open {describe_missing(files)}"
        yield "unreadable_files", message, (_access_option(host, inspection),)
    if place := inspection.passing_mount:
        message = f"its data is on {place}, which the next boot does not mount"
        add = ByHand(
            task="add_to_fstab", text=f"write this mount into {FSTAB}", members=(host.name,)
        )
        yield "passing_mount", message, (fix_option(add, note=f"See {manual_page('disk')}."),)
    if inspection.passing_ports:
        ports = " and ".join(map(str, inspection.passing_ports))
        message = f"firewalld opens port {ports} only until the next boot or reload"
        keep = OnHost(members=(host.name,), command="firewall-cmd --runtime-to-permanent")
        leave_to_us = fix_option(SetKey(key=("open_firewall",), value="true"), UP)
        yield (
            "passing_rule",
            message,
            (leave_to_us, fix_option(keep, when="you keep the rules yourself")),
        )


def _access_option(host: ObservedHost, inspection: Inspection) -> FixOption:
    if not host.has_wrong_owner:
        return open_files_option(host.name, inspection.unreadable)
    if not host.runs_as_other:
        return fix_option(UP)
    stop = OnHost(members=(host.name,), command="systemctl stop etcd")
    return fix_option(stop, UP, when="all other members are healthy")
