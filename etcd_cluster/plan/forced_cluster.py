"""Refuses changes before and after a start of etcd with force-new-cluster. Pure.

Such a start removes all other members, and keeps the cluster ID. The writes that only the other
members have received are then missing in the cluster.
"""

import shlex
from collections.abc import Collection

from etcd_cluster.advice.actions import AGAIN, UP, MoveAway, OnHost, Wait
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.plan.questions import quorum_of, voting_entries
from etcd_cluster.plan.refusals import DATA, IDENTITY, comma_list, refusal, set_aside
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import listed_entry
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.rebuilds import is_rebuild_due


def refuse_forced_cluster(observation: Observation) -> Refusal | None:
    """Return a refusal if a file on a host enables force-new-cluster."""
    hosts = [host for host in observation.hosts if host.forcing_files]
    if not hosts:
        return None
    places = "; ".join(f"{host.name} ({', '.join(host.forcing_files)})" for host in hosts)
    return refusal(
        f"force-new-cluster is set on {places}. "
        "At its next start, etcd would remove all other members, and lose writes.",
        fix_option(*(action for host in hosts for action in _removal_actions(host)), AGAIN),
    )


def _removal_actions(host: ObservedHost) -> list[Action]:
    # In a unit, the option can be a part of the line that starts etcd.
    units = tuple(path for path in host.forcing_files if "/systemd/system" in path)
    actions: list[Action] = []
    if others := [path for path in host.forcing_files if path not in units]:
        command = f"sed -i --follow-symlinks '/force.new.cluster/Id' {shlex.join(others)}"
        actions.append(OnHost(members=(host.name,), command=command))
    if units:
        actions.append(MoveAway(members=(host.name,), paths=units, all_exist=True))
        actions.append(OnHost(members=(host.name,), command="systemctl daemon-reload"))
    return actions


def refuse_expelled(
    observation: Observation, desired: Desired, names: Collection[str]
) -> Refusal | None:
    """Return a refusal if a join of `names` would archive data newer than the cluster's.

    force-new-cluster leaves a single voter. Revisions cannot show which data is newer, because that
    voter has accepted other writes since. A changed `rebuild` asks for the data to be archived.
    """
    voters = voting_entries(observation.member_list)
    expelled = [
        host.name
        for host in observation.hosts
        if host.name in names and host.data and host.identity
        if not listed_entry(observation, desired, host.name) and not is_rebuild_due(host, desired)
    ]
    if len(voters) != 1 or not expelled:
        return None
    voter, others = voters[0].name, comma_list(expelled)
    keep_voter = fix_option(
        *set_aside(expelled, DATA, IDENTITY),
        UP,
        when=f"you or a run removed {others}, or you want to keep the data of {voter}",
        note=f"The writes that only {others} received are lost.",
        loses_data=True,
    )
    keep_others = fix_option(
        *set_aside([voter], DATA, IDENTITY),
        Wait(until=f"{others} have quorum"),
        UP,
        when=f"{voter} was started with that option by mistake",
        note=f"The writes that {voter} has accepted since that start are lost.",
        loses_data=True,
    )
    is_majority = len(expelled) >= quorum_of(len(desired.members))
    return refusal(
        f"{voter} is the only voter left, as after an unfinished removal or a start with "
        f"force-new-cluster. After such a start, the data of {others} may contain writes that "
        f"{voter} lacks, and a join would discard them.",
        *((keep_voter, keep_others) if is_majority else (keep_voter,)),
    )
