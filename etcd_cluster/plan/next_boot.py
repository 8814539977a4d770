"""Plans repairs that a running member needs for its next start, without restarting it. Pure."""

from collections.abc import Iterator

from etcd_cluster.plan.questions import names_of
from etcd_cluster.plan.steps import EnableUnits, Plan, Refusal, RepairOwner, Step
from etcd_cluster.state.member_list import running_members
from etcd_cluster.state.observed import Observation


def with_boot_steps(planned: Plan | Refusal, observation: Observation) -> Plan | Refusal:
    """Prepend steps that enable systemd units and fix file owners on running members, if due."""
    return planned if isinstance(planned, Refusal) else (*_boot_steps(observation), *planned)


def _boot_steps(observation: Observation) -> Iterator[Step]:
    members = running_members(observation)
    if disabled := [host for host in members if host.disabled]:
        units = sorted({unit for host in disabled for unit in host.disabled})
        yield EnableUnits(members=names_of(disabled), units=", ".join(units))
    # An etcd process running under an earlier UID of the etcd user would lose access to its data.
    if foreign := [host for host in members if host.has_wrong_owner and not host.runs_as_other]:
        yield RepairOwner(members=names_of(foreign))
