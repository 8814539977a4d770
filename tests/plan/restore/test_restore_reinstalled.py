"""The advice around a restore leads to the data, also with reinstalled hosts and hosts of a lost stack."""

from collections.abc import Iterable
from pathlib import Path

import pytest

from etcd_cluster.advice.actions import AGAIN, UP, Again, Command, CopyFile, FreeSpace, Mount, Pulumi, SwitchOff
from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.planner import refuse_foreign
from etcd_cluster.plan.restore.endpoints import endpoint_reminders
from etcd_cluster.plan.restore.participants import participants
from etcd_cluster.plan.steps import RecordNewMember, Refusal
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired, DesiredUser
from etcd_cluster.state.observed import Observation, Unit, Unreachable
from etcd_cluster.state.restores import Origin
from etcd_cluster.workflows.restore.result import restore_result
from etcd_cluster.workflows.restore.script_errors import with_fix
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed

STOPPED = {"status": None, "unit": Unit(load="not-found", active="inactive", sub="dead", result="success", restarts=0)}
EMPTY = STOPPED | {"data": False, "identity": None, "initial": None, "current": None, "last_good": None, "peers": ()}
DAMAGED = {
    "status": None,
    "unit": Unit(load="loaded", active="failed", sub="failed", result="exit-code", restarts=3),
    "journal": "fatal: failed to read WAL, cannot be repaired: walpb: crc mismatch",
}
INSTALL = Pulumi(arguments=("up", "--skip-preview"))


def without_quorum(**hosts: dict[str, object]) -> tuple[Observation, Desired]:
    seen, desired = confirmed()
    for name in seen.reached:
        seen = changed(seen, name, entries=None, **hosts.get(name, {}))
    return seen, copy_with(desired, known_cluster="c1")


def reinstalled(*names: str) -> tuple[Observation, Desired]:
    return without_quorum(**dict.fromkeys(names, EMPTY | {"installed": False}))


def restore(*options: str) -> Command:
    return Command(arguments=("restore", *options), stack=confirmed()[1].stack)


def members(chosen: Desired | Refusal) -> list[str]:
    assert isinstance(chosen, Desired), chosen
    return [target.name for target in chosen.members]


@pytest.mark.parametrize("lost", [(), ("m2",), ("m2", "m3")])
def test_reinstalled_hosts_are_left_out_whether_they_are_called_lost_or_not(lost: tuple[str, ...]) -> None:
    seen, desired = reinstalled("m2", "m3")
    assert restore_options(seen, desired)[0].actions == (restore("--from", "m1"),)
    assert members(participants(seen, desired, lost)) == ["m1"]


@pytest.mark.parametrize("m2", [EMPTY, STOPPED | {"installed": False}, EMPTY | {"installed": False, "unmounted": "/d"}])
def test_a_host_with_etcd_or_with_possible_data_is_never_left_out(m2: dict[str, object]) -> None:
    seen, desired = without_quorum(m2=m2)
    assert members(participants(seen, desired, ())) == ["m1", "m2", "m3"]
    if m2.get("unmounted"):  # only the user can give up its disk
        assert members(participants(seen, desired, ("m2",))) == ["m1", "m3"]
    else:
        assert "so they are not lost" in str(participants(seen, desired, ("m2",)))


def test_an_unreachable_host_beside_a_reinstalled_one_still_has_to_be_named() -> None:
    seen, desired = reinstalled("m2")
    seen = Observation(hosts=seen.hosts[:2], unreachable=(Unreachable(name="m3", reason="off"),))
    refused = participants(seen, desired, ())
    assert isinstance(refused, Refusal)
    assert refused.fix[-1].actions == (SwitchOff(members=("m3",)), Again(add=("--lost", "m3")))
    assert members(participants(seen, desired, ("m3",))) == ["m1"]


def test_if_all_hosts_are_reinstalled_etcd_is_installed_first() -> None:
    seen, desired = reinstalled("m1", "m2", "m3")
    refused = participants(seen, desired, ())
    assert isinstance(refused, Refusal)
    assert refused.fix[0].actions == restore_options(seen, desired)[0].actions == (INSTALL,)


def test_the_advised_member_has_data_that_etcd_can_read_and_every_host_gets_a_disk() -> None:
    seen, desired = without_quorum(m1=DAMAGED, m2=STOPPED | {"unmounted": "/d"}, m3=STOPPED)
    [only] = restore_options(seen, desired)
    assert only.actions == (Mount(member="m2", path="/d", empty=True), restore("--from", "m3"))


def test_the_database_of_a_member_with_a_damaged_log_is_the_last_way() -> None:
    copy = CopyFile(member="m1", path="/opt/etcd/data/member/snap/db", to="./etcd.db")
    last = restore_options(*without_quorum(m1=DAMAGED, m2=EMPTY, m3=EMPTY))[-1]
    assert last.actions == (copy, restore("--from", "./etcd.db", "--no-checksum"))


@pytest.mark.parametrize(
    ("stopped", "member", "path", "options"),
    [
        (["m1"], "m2", "/root/etcd.db", ()),
        (["m1", "m2", "m3"], "m1", "/opt/etcd/data/member/snap/db", ("--no-checksum",)),
    ],
)
def test_the_data_of_a_lost_stack_are_saved_where_this_works_and_are_restored(
    stopped: list[str], member: str, path: str, options: tuple[str, ...]
) -> None:
    seen, desired = without_quorum(**dict.fromkeys(stopped, STOPPED))
    refused = refuse_foreign(seen, copy_with(desired, token_prefix="other", known_cluster=""))
    assert refused
    *before, _, moved, up, last = refused.fix[-1].actions
    assert CopyFile(member=member, path=path, to="./etcd.db") in before
    assert (moved.action, up, last) == ("move_away", UP, restore("--from", "./etcd.db", *options))


def restored_without(*lost: str) -> tuple[Observation, Desired]:
    seen, desired = confirmed()
    identity = seen["m1"].identity
    assert identity
    origin = Origin(former=("c0",), sha256="aa", lost=lost)
    return changed(seen, "m1", identity=copy_with(identity, origin=origin)), desired


def joined(*names: str) -> Iterable[RecordNewMember]:
    return [RecordNewMember(members=(name,)) for name in names]


def test_a_restore_without_lost_members_says_to_put_their_addresses_back() -> None:
    seen, desired = restored_without("m2", "m3")
    alone = copy_with(desired, members=desired.members[:1])
    assert "put their addresses into --etcd-servers" in str(restore_result(Observation(hosts=seen.hosts[:1]), alone))


@pytest.mark.parametrize("lost", ["m3", "m9"])
def test_the_run_that_adds_the_last_missing_member_prints_all_addresses(lost: str) -> None:
    seen, desired = restored_without(lost)
    [reminder] = endpoint_reminders(joined("m3"), seen, desired)
    assert reminder.endswith(",".join(member.client_url for member in desired.voters))
    assert not endpoint_reminders(joined(), seen, desired)
    assert not endpoint_reminders(joined("m3"), changed(seen, "m1", entries=(seen.entries or ())[1:]), desired)


def test_a_cluster_for_other_clients_is_not_reminded_of_api_servers() -> None:
    seen, desired = restored_without("m3")
    desired = copy_with(desired, users=(DesiredUser(name="patroni", gateway=True),))
    [reminder] = endpoint_reminders(joined("m3"), seen, desired)
    assert "every client without `hosts` has these endpoints" in reminder


def test_other_members_join_without_the_reminder() -> None:
    assert not endpoint_reminders(joined("m2"), *restored_without("m3"))
    assert not endpoint_reminders(joined("m2"), *restored_without())


@pytest.mark.parametrize(
    ("script", "fault", "actions"),
    [
        ("prepare_restore", Fault("not_uploaded", {"path": "/file"}), (INSTALL, AGAIN)),
        (
            "prepare_restore",
            Fault("no_space_for_restore", {"needed": "2", "path": "/my data", "free": "1"}),
            (FreeSpace(member="m1", path="/my data"), AGAIN),
        ),
        ("rescue_snapshot", Fault("unreadable_copy", {"member": "m1", "output": "EOF"}), (AGAIN,)),
    ],
)
def test_the_advice_of_a_script_becomes_a_fix(script: str, fault: Fault, actions: tuple[object, ...]) -> None:
    assert f"fault 66 {fault.kind} " in Script(script).text
    error = with_fix(ScriptError("m1", script, 66, str(fault), fault), (fix_option(AGAIN),))
    assert [one.actions for one in error.fix] == [actions]


def test_the_steps_by_hand_need_no_stack_until_the_cluster_serves() -> None:
    page = (Path(__file__).parents[3] / "docs/recovery-by-hand.md").read_text()
    steps, _, afterwards = page.partition("## Go on with a stack")
    assert "pulumi" not in steps
    assert "If the state of the stack is lost" in afterwards
