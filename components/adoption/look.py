"""Reads the cluster to adopt from within the Pulumi program, also in a run without a preview."""

from collections.abc import Collection, Iterable
from dataclasses import replace

import pulumi

from etcd_cluster.advice.actions import UP, RemoveKey
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.bridge.operation_input import FileSetInput, common_input, member_input
from etcd_cluster.components.clients.accounts import configured_passwords, with_users
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.ssh import ssh_target
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.observe.adoption.cluster import read_former_cluster
from etcd_cluster.plan.adoption.judge import judge_adoption
from etcd_cluster.plan.adoption.losses import refuse_lost_names
from etcd_cluster.stack import export
from etcd_cluster.state.adoption.cluster import FormerCluster
from etcd_cluster.state.adoption.former_etcd import (
    NO_PREFIX,
    Adopted,
    FormerCertificate,
    FormerEtcd,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import VACATE


async def look(late: LateSpec, state: RecordedState) -> tuple[Adopted, str]:
    """Inspect the cluster to adopt, and return its details and the password of its backups.

    Raise RunError if the cluster cannot be adopted with this configuration.
    """
    spec = await late.checked()
    desired = await _desired(late, state)
    if desired is None:
        raise messages.run_error(
            "adopt: the addresses, host keys or SSH credentials of the members are not known yet. "
            "Create their resources in a run without this cluster first"
        )
    cluster = await _read_cluster(desired)
    if refusals := judge_adoption(cluster, desired, spec):
        raise messages.RefusedRunError(*refusals)
    if not cluster.formers:
        problem = "adopt: the hosts run a cluster that this stack has bootstrapped itself"
        remove = fix_option(RemoveKey(key=("adopt",)), UP)
        raise messages.RefusedRunError(problem_with_fix(problem, [remove]))
    password = cluster.backups.password if cluster.backups else ""
    return _adopted(spec, desired.adopt, cluster.formers.values()), password


async def check_names(late: LateSpec, state: RecordedState) -> None:
    """Raise RunError if new certificates would lack a SAN that the adopted certificates have."""
    desired = await _desired(late, state)
    if desired is None:
        return  # `pulumi up` will know the SSH credentials
    if refusal := refuse_lost_names(await late.checked(), await _read_cluster(desired)):
        raise messages.RefusedRunError(refusal)


async def _read_cluster(desired: Desired) -> FormerCluster:
    try:
        return await read_former_cluster(desired)
    except OperationError as error:
        raise messages.run_error(
            f"the cluster {desired.cluster} was not checked: {error}"
        ) from None


async def _desired(late: LateSpec, state: RecordedState) -> Desired | None:
    spec = late.spec
    release = spec.release.directory_name
    file_set = FileSetInput(release=release, settings="", credentials="", restart="")
    no_identity = pulumi.Output.from_input("")
    existing = [name for name, member in spec.members.items() if isinstance(member, SshMember)]
    members = [member_input(ssh_target(name, late, no_identity)) for name in existing]
    recorded = (state.recorded_input(f"-{name}{VACATE}") for name in spec.members)
    desired = replace(
        common_input(spec),
        members=[replace(member, revision=file_set) for member in members],
        founder=next((one.founder for one in recorded if one.founder), NO_PREFIX),
        adopt=spec.adopt,
        pause_after=spec.configuration.pause_after,
    )
    desired = with_users(desired, spec, configured_passwords(late))
    text = await desired.as_stdin().future()
    return export.parse_desired(text) if text else None


def _adopted(spec: ClusterSpec, cluster_id: str, formers: Collection[FormerEtcd]) -> Adopted:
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
    """Return the distinct CA certificates, sorted because a new order would restart the members."""
    return tuple(sorted({text for certificate in certificates for text in certificate.authorities}))
