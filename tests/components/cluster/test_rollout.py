"""The rollout, the only resource that changes running members, and the memberships before it."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from tests.components.stacks import RELEASE, existing
from tests.helpers.program import Program, run

PROJECT = Path(__file__).parents[3]


def joined(program: Program, member: str, before: str) -> str:
    """The output of an update of a membership after the output `before`, without any host."""
    membership = program[f"c-{member}-membership"].inputs
    assert membership["addPreviousOutputInEnv"] is True
    environment = os.environ | {"PULUMI_COMMAND_STDOUT": before}
    wanted = json.dumps({"stack": "none", "members": "nobody"})
    argv = ["sh", "-c", membership["update"]]
    return subprocess.run(
        argv, env=environment, input=wanted, cwd=PROJECT, capture_output=True, text=True, check=True
    ).stdout


def test_an_interrupted_rollout_runs_again_if_the_previous_configuration_is_restored(on_hosts: Program) -> None:
    """The engine keeps the previous input of an interrupted rollout. Memberships print another text in each run."""
    first = joined(on_hosts, "m1", json.dumps({"machine": on_hosts["c-m1-vacate"].inputs["triggers"][0]}))
    assert joined(on_hosts, "m1", first) not in {first, ""}
    target = json.loads(on_hosts["c-rollout"].inputs["stdin"]["value"])
    assert target["stamps"].count("cluster_id") == 3, "the output of the three memberships"


@pytest.mark.slow
def test_a_later_run_of_a_membership_changes_only_the_environment_of_the_rollout(on_hosts: Program) -> None:
    rollout = on_hosts["c-rollout"]
    recorded = {"type": rollout.type, "outputs": {"stdin": rollout.inputs["stdin"]["value"]}}
    state = {"pulumi:pulumi:readStackResourceOutputs": {"outputs": {"urn::c-rollout": recorded}}}
    config = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3")}
    same = run(config, state)["c-rollout"].inputs
    later = run(config, state | {"c-m2-membership": {"stdout": '{"at": 2}'}})["c-rollout"].inputs
    assert "environment" not in same
    assert later.pop("environment")
    assert later == same


def test_a_member_joins_again_after_its_machine_was_replaced(on_vms: Program) -> None:
    membership = on_vms["c-m1-membership"].inputs
    assert membership["update"].endswith("operations join m1 --machine c-m1-domain-id")
    assert membership["create"] == membership["update"]
    assert "c-m2-domain-id" not in json.dumps(membership), "a deadlock: that machine waits for this membership"


@pytest.mark.slow
@pytest.mark.parametrize(("skipped", "title"), [("c-m1-membership", "a membership"), ("c-rollout", "the rollout")])
def test_a_command_that_pulumi_has_skipped_ends_the_run_with_the_reason(skipped: str, title: str) -> None:
    """With --continue-on-error, a command after a failed `install` has no output."""
    config = {"name": "c", "release": RELEASE, "members": existing("m1")}
    with pytest.raises(AssertionError, match=f"RunError: this run is not complete, because {title} failed") as failure:
        run(config, {skipped: {}}, preview=False)
    assert "TypeError" not in str(failure.value)
