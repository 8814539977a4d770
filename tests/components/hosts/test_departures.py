"""The checks before a member leaves its host see each member on the machine that it has now."""

import asyncio
import json
from collections.abc import Collection
from contextlib import nullcontext

import pulumi
import pytest

from etcd_cluster.apply.members import departures as checks
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts import departures
from etcd_cluster.components.hosts.departures import Departures
from etcd_cluster.config.parse import parse
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import COMMAND, LOCAL_COMMAND, MEMBERSHIP, VACATE
from tests.components.stacks import VIRTUAL, existing, host_key, recorded_state, virtual

HOSTS = existing("m1", "m2", "m3")
MOVED = HOSTS["m1"] | {"address": "192.0.2.99", "host_key": host_key(9)}


def stdin(members: dict[str, dict]) -> str:
    recorded = [
        {
            "name": name,
            "address": host["address"],
            "host_identity": host["host_key"],
            "data_volume": host["kind"] == "libvirt",
            "host": {"address": host["address"], "port": 22, "user": "root", "host_key": host["host_key"]},
        }
        for name, host in members.items()
    ]
    return json.dumps({"cluster": "c", "stack": "o/p/s", "founder": "c-stamp", "members": recorded})


@pytest.fixture
def check(monkeypatch: pytest.MonkeyPatch):
    """Return the roster and the replaced members with which the program checks the hosts."""
    monkeypatch.setattr(departures, "advice_for_cluster", nullcontext)

    def run(
        members: dict, *, joined: dict = HOSTS, hosts: dict = HOSTS, **last: str
    ) -> tuple[Desired | None, set[str]]:
        rosters = []

        async def check_departures(roster: Desired, replaced: Collection[str], *_: object) -> frozenset[str]:
            rosters.append(roster)
            return frozenset(replaced)

        monkeypatch.setattr(checks, "check_departures", check_departures)
        inputs = {f"{name}{MEMBERSHIP}": stdin(joined) for name in joined}
        inputs |= {f"{name}{VACATE}": stdin({name: host}) for name, host in hosts.items()}
        resources = {
            f"urn::{COMMAND}c-{end}": {"type": LOCAL_COMMAND, "outputs": {"stdin": text}}
            for end, text in inputs.items()
        }
        late = LateSpec(spec=parse(VIRTUAL | {"members": members}), title="test")
        found = Departures(late, recorded_state(last, resources))
        monkeypatch.setattr(pulumi.runtime, "is_dry_run", lambda: False)
        asyncio.run(found.check())
        return next(iter(rosters), None), set(found.replaced)

    return run


def test_a_member_that_becomes_a_vm_leaves_its_host_like_any_other(check) -> None:
    roster, replaced = check(HOSTS | virtual("m1"))
    assert (replaced, str(roster.target("m1").address)) == ({"m1"}, HOSTS["m1"]["address"])


def test_it_does_not_leave_again_after_it_has_joined_from_its_vm(check) -> None:
    on_vm = HOSTS | {"m1": MOVED | {"kind": "libvirt"}}
    assert check(HOSTS | virtual("m1"), joined=on_vm) == (None, set())


def test_after_a_run_was_killed_before_its_membership_a_member_is_checked_on_its_new_host(check) -> None:
    again = MOVED | {"address": "192.0.2.98", "host_key": host_key(8)}
    roster, replaced = check(HOSTS | {"m1": again}, hosts=HOSTS | {"m1": MOVED})
    assert (replaced, str(roster.target("m1").address)) == ({"m1"}, MOVED["address"])


def test_after_an_interrupted_destroy_a_host_is_replaced_only_if_vacate_knows_that_the_cluster_stays(
    check, monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(pulumi.RunError, match="the destroy of c is not finished"):
        check(HOSTS | {"m1": MOVED}, joined={}, name="c", cluster_id="c1")
    monkeypatch.setattr(departures, "is_cluster_kept", lambda _: True)
    assert check(HOSTS | {"m1": MOVED}, joined={}, name="c", cluster_id="c1")[1] == {"m1"}
