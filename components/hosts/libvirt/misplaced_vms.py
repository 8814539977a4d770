"""Refuses a run if a VM is not where the state and the configuration expect it.

A new VM would get the address, the MAC address and the SSH host key of the existing one.
"""

from collections.abc import Sequence

import pulumi

from etcd_cluster.advice.actions import (
    AGAIN,
    UP,
    UP_WITHOUT_PREVIEW,
    Command,
    Local,
    OnHost,
    Pulumi,
    RemoveMembers,
    RevertKeys,
    SetKey,
    SwitchOff,
)
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.moves import revert_or_move
from etcd_cluster.components.hosts.libvirt.running_members import answering_members
from etcd_cluster.components.hosts.libvirt.seed import ONLY_VMS
from etcd_cluster.components.hosts.libvirt.survey import VmSurvey
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.placement import Placement
from etcd_cluster.hypervisors.virsh import virsh_line
from etcd_cluster.stack.pulumi_run import current_run

POWER_OFF = "systemctl disable etcd && systemctl poweroff"
IMPORT_COPY = Pulumi(arguments=("stack", "import", "--file", "COPY"))
REFRESH_VMS = Pulumi(arguments=("refresh", "--run-program", *ONLY_VMS))
REMOVE_PREVIOUS = (
    "Remove the previous VM before its hypervisor returns to this network: it starts at boot."
)


async def refuse_misplaced_vms(survey: VmSurvey, spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if this run would duplicate, abandon or power off the VM of a member."""
    refusal = (
        _refuse_other_uri(survey, spec)
        or _refuse_returned(survey)
        or _refuse_unrecorded(survey, spec)
        or await _refuse_answering(survey, spec, state)
        or _refuse_lost(survey, spec)
    )
    if refusal:
        raise messages.RefusedRunError(refusal)


def _refuse_other_uri(survey: VmSurvey, spec: ClusterSpec) -> RefusalError | None:
    if not (names := survey.members(Placement.ELSEWHERE)):
        return None
    return RefusalError(
        f"the VM of {', '.join(names)} is not at the new `uri` of its hypervisor, "
        "but at the previous one. A VM cannot move with its volumes.",
        *revert_or_move(*_previous_uris(names, survey, spec)),
    )


def _refuse_returned(survey: VmSurvey) -> RefusalError | None:
    """Refuse VMs that may have the only copy of the data. The provider adopts their volumes."""
    if not (names := survey.members(Placement.RETURNED)):
        return None
    return RefusalError(
        f"the VM of {', '.join(names)} exists, but a refresh has removed it from the state.",
        fix_option(IMPORT_COPY, UP, when="you have a copy of the state from before that refresh"),
        fix_option(
            *_undefine_steps(names, survey),
            UP_WITHOUT_PREVIEW,
            note="New VMs then use the same volumes, with their data. "
            "If the cluster needs these members, it is unavailable until they have booted.",
        ),
    )


def _refuse_unrecorded(survey: VmSurvey, spec: ClusterSpec) -> RefusalError | None:
    """Refuse VMs that may be voters. Their disks are deleted only after they have left."""
    if not (names := survey.members(Placement.UNRECORDED)):
        return None
    listed = ", ".join(names)
    # Without the probe, `pulumi up` finds nothing to do, and the member would stay a voter.
    converge = Command(arguments=("converge",), stack=pulumi.get_stack())
    return RefusalError(
        f"the VM of {listed} exists, but the state does not have it, and may be outdated.",
        fix_option(IMPORT_COPY, UP, when="you have a newer copy of the state"),
        fix_option(
            RemoveMembers(members=names),
            *([UP] if spec.configuration.probe else [UP, converge]),
            *_undefine_steps(names, survey, "--remove-all-storage"),
            note=f"This deletes all disks of {listed}. Then add {listed} again.",
        ),
    )


async def _refuse_answering(
    survey: VmSurvey, spec: ClusterSpec, state: RecordedState
) -> RefusalError | None:
    """Refuse a second machine for members that run on one that libvirt does not show."""
    absent = survey.members(Placement.LOST, Placement.MISSING)
    names, are_spare = await answering_members(absent, spec, state)
    if not names:
        return None
    set_back: Sequence[Action] = _previous_uris(names, survey, spec)
    note = "If libvirt does not answer on the previous hypervisor, repair it first."
    revert = fix_option(*(set_back or [RevertKeys()]), UP, note=note)
    power_off = fix_option(
        OnHost(members=names, command=POWER_OFF),
        SwitchOff(members=names),
        AGAIN,
        when="you want to give up that machine",
        note=REMOVE_PREVIOUS,
    )
    return RefusalError(
        f"the machine of {', '.join(names)} still answers, but is not a VM of its configured "
        "hypervisor. A new VM would get the same address.",
        *([revert, power_off] if are_spare else [revert]),
    )


def _refuse_lost(survey: VmSurvey, spec: ClusterSpec) -> RefusalError | None:
    """Refuse to record a new `uri` for VMs that Pulumi would not create there."""
    names = survey.members(Placement.LOST)
    if not names or not current_run().applies_configuration:
        return None
    return RefusalError(
        f"the VM of {', '.join(names)} is recorded, but not at the new `uri` of its hypervisor.",
        fix_option(*_previous_uris(names, survey, spec), UP, when="the previous hypervisor works"),
        fix_option(REFRESH_VMS, UP, when="it is lost for good", note=REMOVE_PREVIOUS),
    )


def _previous_uris(names: tuple[str, ...], survey: VmSurvey, spec: ClusterSpec) -> list[SetKey]:
    """Return the edits that undo each change of the `uri` of these members' hypervisors."""
    records = {spec.vm_members[name].hypervisor: survey.records[name] for name in names}
    return [
        SetKey(key=("hypervisors", hypervisor, "uri"), value=vm.recorded_uri)
        for hypervisor, vm in records.items()
        if vm.recorded_uri != vm.uri
    ]


def _undefine_steps(names: tuple[str, ...], survey: VmSurvey, *options: str) -> list[Local]:
    commands = []
    for vm in (survey.records[name] for name in names):
        if vm.domain in survey.domain_lists[vm.uri].running:
            commands.append(virsh_line(vm.uri, ("destroy", vm.domain)))
        commands.append(virsh_line(vm.uri, ("undefine", vm.domain, "--nvram", *options)))
    return [Local(command=command) for command in commands]
