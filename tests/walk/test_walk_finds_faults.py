"""The walk finds a dead end again when its repair is taken out of the product."""

from collections.abc import Mapping
from functools import partial
from random import Random
from types import MappingProxyType
from typing import NamedTuple

import pytest

from etcd_cluster.advice.actions import UP
from tests.helpers.bounds import bound
from tests.walk import events
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.events import Event
from tests.walk.walk import LENGTH, Aim, WalkError, walk
from tests.walk.world import World


class Case(NamedTuple):
    """The seed has only this event, so it stays the same when the walk gets new ones."""

    event: Event
    seed: int
    taken_out: dict[str, object]
    finding: str
    keys: Mapping[str, object] = MappingProxyType({})


def typed_after(first: Event, name: str, world: World, random: Random) -> None:
    if description := first(world, random):
        world.history.append(description)
    events.type_command(name, world, random)


async def nothing(*_: object) -> None:
    """Stand in for an asynchronous check."""


def revoked_in_this_run(change) -> str:
    """Stand in for a client update that ignores the host's record of an interrupted one."""
    return "revoked" if change.desired.revokes_clients and "ca.crt" in change.step.files else ""


# As in 0.9.0: a member whose host cannot be read counts as down, and the uninstall trusts earlier processes.
NO_VOTES = {"observe.votes.judge_vote": lambda *_: "down", "observe.votes._is_down": lambda _: False}
UNCHECKED_UNINSTALL = {"workflows.members.vacate.does_cluster_stay": lambda _: False}
WITH_CLIENTS = {"clients": CLIENT_HOSTS}

CASES = {
    "status offers to replace members that serve": Case(
        events.a_login_fails, 0, NO_VOTES, "law 3: m. can serve clients, but the advice is"
    ),
    "voters are uninstalled after their logins work again": Case(
        events.hosts_without_login_are_replaced,
        3,
        {"plan.planner.can_skip_leave": lambda *_: True, "workflows.members.leave.can_skip_leave": lambda *_: True}
        | UNCHECKED_UNINSTALL,
        "law 3: the cluster served before",
    ),
    "a restore leaves out a majority that serves": Case(
        events.a_restore_leaves_out_hosts_without_login,
        1,
        {"plan.restore.participants.running_among": lambda *_: ()},
        "law 3: (a second cluster|two clusters)",
    ),
    "the user etcd does not get its files back": Case(
        events.the_user_is_deleted,
        0,
        {"apply.step.starts_etcd": lambda _: False},
        "law 4",
    ),
    "a host that was reinstalled with its previous key gets no installation": Case(
        events.a_host_is_reinstalled_with_its_key,
        0,
        {"state.inventory.Inventory.missing": lambda *_: ()},
        "law 4: the advice leads in a circle",
    ),
    "a restore does not use the keys of reinstalled hosts": Case(
        events.most_hosts_are_reinstalled,
        0,
        {"stack.logins.with_configured_host_key": lambda member, _: member},
        "law 4: the advice leads in a circle",
    ),
    "the data of a lost stack are moved away without a snapshot": Case(
        events.the_state_is_lost,
        0,
        {"plan.refusals._save_and_restore": lambda *_: ((), ()), "plan.planner.adoption_options": lambda *_: ()},
        "law 3: the advice has lost writes",
    ),
    "a disk that is not mounted is not named": Case(
        events.a_disk_is_not_mounted,
        0,
        {"state.causes.mount_cause": lambda _: None, "advice.faults.mount_fix": lambda *_: ()},
        "law 4",
    ),
    "the plan waits for damaged data": Case(
        events.data_are_damaged,
        0,
        {
            "plan.rollout.rollout.damage_cause": lambda *_: None,
            "plan.preview.preview._issues_for_a_person": lambda *_: [],
        },
        "law 4: the plan is to wait",
    ),
    "hosts of another stack are not recognised": Case(
        events.the_state_is_lost,
        0,
        {"state.observed.Observation.foreign_hosts": lambda *_: ()},
        "law 1",
    ),
    "a stopped member counts as healthy": Case(
        events.etcd_is_stopped,
        0,
        {"state.health._cause": lambda *_: None, "plan.rollout.rollout.can_start": lambda *_: False},
        "law 2",
    ),
    "a destroy deletes data after on_leave was reverted": Case(
        events.pulumi_destroy,
        51,
        {"workflows.members.vacate.may_delete_data": lambda _: True},
        "promise: the data of m. was deleted",
    ),
    "a destroy stops a half-adopted cluster": Case(
        events.pulumi_destroy,
        8,
        {"cli.shared.gate.Gate._is_adopting": nothing},
        "law 3: the cluster served before",
    ),
    "a destroy continues without the recovery page": Case(
        events.pulumi_destroy,
        7,
        {"workflows.destroy.last_backup._is_waived": lambda: True},
        "law 3: the destroy continues",
    ),
    "an unfinished destroy is not recognized": Case(
        events.a_destroy_is_interrupted,
        1,
        {
            "stack.clusters.destroy_stage": lambda *_: "",
            "components.stack.protection.destroy_stage": lambda *_: "",
        },
        "law 4: a dead end",
    ),
    "vacate can be typed for any member": Case(
        partial(events.type_command, "vacate"),
        0,
        {"cli.shared.gate._refuse_typed_uninstall": lambda *_: None, **UNCHECKED_UNINSTALL},
        "law 3: the cluster served before",
    ),
    "a restore ignores --from while another one is unfinished": Case(
        partial(typed_after, events.a_restore_is_killed, "restore"),
        0,
        {"workflows.restore.start.refuse_other_request": nothing},
        "law 2: the restore from",
    ),
    "a host is rebooted with force-new-cluster": Case(
        partial(typed_after, events.force_new_cluster_is_left_in_a_file, "reboot"),
        0,
        {"plan.maintenance.planner.refuse_forced_cluster": lambda _: None},
        "law 3: the command has started etcd with force-new-cluster",
    ),
    "a host is rebooted while only its process has the data": Case(
        partial(typed_after, events.data_are_deleted_while_etcd_runs, "reboot"),
        2,
        {"plan.maintenance.planner.running_without_data": lambda *_: []},
        "law 3: the only copy",
    ),
    "a reverted adoption skips the phase 'sign'": Case(
        events.the_end_of_an_adoption_is_killed_and_reverted,
        3,
        {"plan.adoption.phases._must_sign_again": lambda *_, **__: False},
        "law 4: a dead end",
    ),
    "the rollback of an interrupted update restores revoked files": Case(
        events.a_revocation_is_killed_while_a_client_is_broken,
        27,
        {"apply.client_hosts.update._ClientChange._unusable": property(revoked_in_this_run)},
        "law 3: the client on db1 has got its revoked certificate back",
        WITH_CLIENTS,
    ),
    "a renamed API server keeps its connections": Case(
        events.the_clients_are_renamed,
        7,
        {"plan.client_hosts.updates.has_other_user": lambda *_: False},
        "law 3: the client on cp",
        WITH_CLIENTS,
    ),
    "a firewall rule that locks out a client stays": Case(
        events.the_networks_change,
        0,
        {"apply.firewall.clients_in_use": lambda *_: []},
        "law 3: the client on",
        WITH_CLIENTS,
    ),
    "no client is tried after a change": Case(
        events.a_permission_has_a_typo,
        0,
        {"apply.client_hosts.watch.clients_in_use": lambda *_: []},
        "law 3: the client on db1",
        WITH_CLIENTS,
    ),
    "a member that joins ends a pause": Case(
        events.a_paused_change_meets_another_event,
        5,
        {f"plan.{module}.refuse_joins_in_pause": lambda *_: None for module in ("rollout.pausing", "preview.blocked")},
        "promise: pause_after",
    ),
    "all VMs are replaced despite pause_after": Case(
        events.a_paused_change_meets_another_event,
        0,
        {"plan.preview.blocked.refuse_machines_in_pause": lambda *_: None},
        "promise: pause_after",
        {"vms": Hardware()},
    ),
    "the revert of a paused change is refused again on a new host": Case(
        events.a_paused_change_meets_a_new_host,
        0,
        {"plan.rollout.pausing.RemoveKey": lambda **_: UP},
        "law 4: the advice leads in a circle",
    ),
    "a stopped member gets untested files without quorum": Case(
        events.a_bad_change_meets_stopped_members,
        0,
        {
            "plan.rollout.down_members._needs_only_a_start": lambda *_: False,
            "apply.rollout.roll.rollback_obstacle": lambda *_: "It keeps the new files.",
        },
        "law 3: m. had files that work",
    ),
    "revoke_former is accepted without a new generation": Case(
        events.revoke_former_is_added_alone,
        0,
        {"plan.rotation.phases.Refusal": lambda **_: None},
        "promise: revoke_former",
    ),
    "hosts are compared only with each other": Case(
        events.an_edit_is_interrupted_and_reverted,
        0,
        {"plan.findings.missed_changes._is_unfinished": lambda *_: False},
        "promise: status has succeeded",
    ),
    "only a finished run takes a value back": Case(
        events.a_setting_is_tried_and_taken_back,
        0,
        {"environments.gate.with_returns": lambda history, _: history},
        "promise: production would get",
    ),
    "an exception for the release's URL lets every version pass": Case(
        events.the_release_changes,
        0,
        {"environments.gate.is_gated": lambda key, _: key != "release"},
        "promise: production would get release",
    ),
    "a cluster cannot be taken out of its program": Case(
        events.the_cluster_is_taken_out_of_its_program,
        4,
        {"stack.roster.is_cluster_kept": lambda _: True},
        "law 4: the advice leads in a circle",
        {"in_program": True},
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("fault", [*CASES][:: bound(quick=7, full=1)])
def test_the_walk_fails_without_the_repair_and_passes_with_it(fault: str) -> None:
    case = CASES[fault]

    def walk_up_to(length: int) -> None:
        walk(case.seed, set(), {case.event: 1}, Aim(length=length, checks_previews=False), **case.keys)

    with pytest.MonkeyPatch.context() as patch:
        for name, stand_in in case.taken_out.items():
            patch.setattr(f"etcd_cluster.{name}", stand_in)
        with pytest.raises(WalkError, match=f"^seed {case.seed}: {case.finding}.*\\n(.*\\n)*history:") as found:
            walk_up_to(LENGTH)
    walk_up_to(bound(quick=found.value.events, full=LENGTH))
