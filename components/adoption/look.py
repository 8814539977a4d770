"""Reads the cluster to adopt from within the Pulumi program, also in a run without a preview."""

import asyncio
import shlex
from collections.abc import Iterable, Mapping
from dataclasses import replace

import pulumi

from etcd_cluster.components.clients.accounts import configured_passwords, with_users
from etcd_cluster.components.hosts.ssh import ssh_target
from etcd_cluster.components.late_spec import LateSpec
from etcd_cluster.components.operation_input import RevisionInput, common_input, member_input
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.observe.accounts import observe_with_accounts
from etcd_cluster.operations.observe.adoption.former_etcd import read_values
from etcd_cluster.operations.plan.adoption import configuration as adoption_configuration
from etcd_cluster.operations.plan.adoption.configuration import FormerBackups
from etcd_cluster.operations.plan.adoption.look import former_etcds
from etcd_cluster.operations.plan.adoption.takeover import refuse_before_installation
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.adoption.former_etcd import (
    NO_PREFIX,
    Adopted,
    FormerCertificate,
    FormerEtcd,
)
from etcd_cluster.operations.state.adoption.stages import own_takeover
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation

Records = Mapping[str, Mapping[str, str]]  # the values of adoption_record.sh, by member


async def look(late: LateSpec, memory: Memory) -> tuple[Adopted, str]:
    """What the stack keeps of the cluster, and the password of its backups.

    RunError if the cluster cannot be taken over with this configuration.
    """
    spec = await late.checked()
    desired = await _desired(late, memory)
    try:
        seen, records = await _read_hosts(desired)
    except OperationError as error:
        raise pulumi.RunError(f"the cluster {desired.adopt} was not checked: {error}") from None
    formers = {**_recorded_formers(seen, desired, records), **former_etcds(seen)}
    backups = _former_backups(formers, records)
    refusal = refuse_before_installation(
        seen, desired
    ) or adoption_configuration.refuse_configuration(spec, former_etcds(seen), backups)
    if refusal:
        raise pulumi.RunError(f"refused: {refusal}")
    if not formers:
        raise pulumi.RunError(
            "adopt: the hosts have a cluster that this stack has bootstrapped itself. "
            "Remove `adopt`, then run 'pulumi up'"
        )
    if warning := adoption_configuration.settings_warning(spec, former_etcds(seen)):
        pulumi.log.warn(warning)
    return _adopted(spec, desired.adopt, formers.values()), backups.password if backups else ""


async def _desired(late: LateSpec, memory: Memory) -> Desired:
    spec = late.spec
    revision = RevisionInput(release=spec.release.store, settings="", credentials="", restart="")
    no_identity = pulumi.Output.from_input("")
    members = [member_input(ssh_target(name, late, no_identity)) for name in spec.members]
    recorded = (memory.recorded_input(f"-{name}{export.VACATE}") for name in spec.members)
    desired = replace(
        common_input(spec),
        members=[replace(member, revision=revision) for member in members],
        founder=next((one["founder"] for one in recorded if one), NO_PREFIX),
        adopt=spec.adopt,
        pause_after=spec.pause_after,
    )
    desired = with_users(desired, spec, configured_passwords(late))
    text = await desired.as_stdin().future()
    if not text:
        raise pulumi.RunError(
            "adopt: the addresses, host keys or logins of the members are not known yet. "
            "Create their resources in a run without this cluster first"
        )
    return export.parse_desired(text)


async def _read_hosts(desired: Desired) -> tuple[Observation, Records]:
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        seen = await observe_with_accounts(desired, hosts)
        script = Script("adoption_record")
        values = await asyncio.gather(
            *(read_values(name, script, desired, hosts) for name in seen.reached)
        )
    return seen, dict(zip(seen.reached, values, strict=True))


def _recorded_formers(
    seen: Observation, desired: Desired, records: Records
) -> dict[str, FormerEtcd]:
    """Of the members that an earlier run of this stack has taken over."""
    return {
        host.name: FormerEtcd.model_validate_json(records[host.name]["member.json"])
        for host in seen.hosts
        if own_takeover(host, desired)
    }


def _former_backups(formers: Mapping[str, FormerEtcd], records: Records) -> FormerBackups | None:
    for name, former in formers.items():
        values = records[name]
        if former.process.starter == "stack" and values["password"]:
            settings = dict(line.split("=", 1) for line in shlex.split(values["settings"]))
            return FormerBackups(
                cluster=settings["CLUSTER"], store=values["repository"], password=values["password"]
            )
    return None


def _adopted(spec: ClusterSpec, cluster_id: str, formers: Iterable[FormerEtcd]) -> Adopted:
    formers = list(formers)
    servers = [former.server for former in formers if former.server]
    peers = [former.peer for former in formers if former.peer]
    return Adopted(
        cluster_id=cluster_id,
        members={
            name: member.machine
            for name, member in sorted(spec.members.items())
            if isinstance(member, SshMember)
        },
        authorities={"client": _authorities(servers), "peer": _authorities(peers)},
        expires=min(certificate.valid_until for certificate in (*servers, *peers)),
    )


def _authorities(certificates: Iterable[FormerCertificate]) -> tuple[str, ...]:
    """In an order that no run changes, because another text restarts the members."""
    return tuple(sorted({text for certificate in certificates for text in certificate.authorities}))
