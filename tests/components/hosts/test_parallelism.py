"""Runs whose `guard` commands could not work: with a low `--parallel`, or a typed passphrase."""

import asyncio
import json
from collections.abc import Callable
from contextlib import nullcontext

import pulumi
import pytest

from etcd_cluster.components.common.spec_with_outputs import read_arguments
from etcd_cluster.components.engine import sdk
from etcd_cluster.components.hosts import guards, parallelism
from etcd_cluster.components.hosts.guards import refuse_unreadable_state
from etcd_cluster.config.parse import parse
from etcd_cluster.stack.passphrase import MISSING
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.stack.unreadable import unreadable_error
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, existing, host_key, recorded_state, virtual

VMS = virtual("m1", "m2", "m3")
FIVE = virtual("m1", "m2", "m3", "m4", "m5")
MIXED = virtual("m1") | existing("m2", "m3")
HOSTS = existing("m1", "m2", "m3")
REBUILT = {"m2": VMS["m2"] | {"rebuild": 1}}


def with_new_hosts(members: dict, *names: str) -> dict:
    return members | {name: members[name] | {"host_key": host_key(ord(name[-1]))} for name in names}


def state_of(members: dict) -> dict:
    state = recorded_resources(parse(VIRTUAL | {"members": members}))
    for name, member in members.items():
        identity = member.get("host_key", f"uuid-{name}")
        if domain := state.get(f"urn::c-{name}-domain"):
            domain["outputs"]["id"] = identity
        outputs = {"stdout": json.dumps({"host_identity": identity})}
        state[f"urn::c-{name}-lifecycle-guard"] = {"type": LOCAL_COMMAND, "outputs": outputs}
    return state


@pytest.fixture
def lowest(monkeypatch: pytest.MonkeyPatch) -> Callable[..., int]:
    """Returns the lowest `--parallel` that is accepted, and checks that each refusal asks for it."""

    async def search(state: dict, config: dict) -> int:
        late, refusals = read_arguments("Cluster", VIRTUAL | config), []
        for allowed in range(1, 10):
            monkeypatch.setattr(sdk, "parallel_operations", lambda allowed=allowed: allowed)
            try:
                await parallelism.handle_low_parallelism(late, recorded_state(resources=state))
            except pulumi.RunError as error:
                refusals.append(str(error))
            else:
                break
        assert all(text.endswith(f"again with --parallel {allowed}.") for text in refusals)
        return allowed

    def find(state: dict, *options: str, **config: object) -> int:
        monkeypatch.setattr(guards, "current_run", lambda: PulumiRun(options=dict.fromkeys(options, "")))
        return asyncio.run(search(state, config))

    return find


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(VMS, VMS, 1, id="no change"),
        pytest.param(VMS, FIVE, 1, id="added VMs"),
        pytest.param(VMS, VMS | REBUILT, 2, id="rebuilt VM"),
        pytest.param(VMS, FIVE | REBUILT, 4, id="rebuilt and added VMs"),
        pytest.param(MIXED, MIXED, 1, id="VM and hosts"),
        pytest.param(MIXED, with_new_hosts(MIXED, "m2"), 2, id="one new host next to a VM"),
        pytest.param(MIXED, with_new_hosts(MIXED, "m2", "m3"), 3, id="two new hosts next to a VM"),
        pytest.param(HOSTS, with_new_hosts(HOSTS, "m2"), 1, id="only existing hosts"),
    ],
)
def test_one_operation_must_remain_next_to_those_that_wait(lowest, before: dict, after: dict, expected: int) -> None:
    assert lowest(state_of(before), members=after) == expected


def test_any_number_of_vms_is_replaced_with_two_operations(lowest) -> None:
    assert lowest(state_of(FIVE), members=FIVE, machine={"root_disk": "20GiB"}) == 2


@pytest.mark.parametrize("option", ["--replace", "--target-replace"])
def test_a_replacement_on_the_command_line_counts(lowest, option: str) -> None:
    assert lowest(state_of(VMS), option, members=VMS) == 2


def test_a_replacement_that_an_interrupted_run_has_started_counts(lowest) -> None:
    state = state_of(VMS)
    state["urn::c-m2-domain"]["outputs"]["id"] = "another"
    assert lowest(state, members=VMS) == 2


def test_no_guard_waits_before_the_bootstrap(lowest) -> None:
    state = state_of(VMS)
    del state["urn::c-rollout"]
    assert lowest(state, members=VMS | REBUILT) == 1


@pytest.mark.parametrize(
    ("after", "option", "is_refused"),
    [(VMS, "", False), (FIVE, "", False), (VMS | REBUILT, "", True), (VMS, "--replace", True)],
)
def test_no_machine_is_replaced_if_the_passphrase_was_typed(
    monkeypatch, after: dict, option: str, is_refused: bool
) -> None:
    def export_stack(*_, **__):
        raise unreadable_error("the stack s", f"error: {MISSING}")

    async def check() -> None:
        late = read_arguments("Cluster", VIRTUAL | {"members": after})
        await refuse_unreadable_state(late, recorded_state(resources=state_of(VMS)))

    monkeypatch.setattr("etcd_cluster.stack.export.export_stack", export_stack)
    monkeypatch.setattr("etcd_cluster.components.hosts.guards.own_name", lambda: "s")
    monkeypatch.setattr(guards, "current_run", lambda: PulumiRun(options={option: ""}))
    refusal = pytest.raises(pulumi.RunError, match=r"(?s)no machine is replaced.*export PULUMI_CONFIG_PASSPHRASE")
    with refusal if is_refused else nullcontext():
        asyncio.run(check())
