"""The order of the real program's resources, whichever order Pulumi chooses for independent operations.

No host is simulated: each command succeeds, and is only noted.
"""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import pytest

from tests.components.stacks import RELEASE, STORED_KEY, existing
from tests.helpers.program import PROJECT
from tests.simulated_pulumi.deployment import Verb
from tests.simulated_pulumi.providers import Call, Command, Printed
from tests.simulated_pulumi.stack import KILLED, Result, Stack
from tests.simulated_pulumi.tls import tls_providers

pytestmark = pytest.mark.slow
NAMES = ("m1", "m2", "m3")


@pytest.fixture
def stack(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Stack:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    for variable in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(variable, str(tmp_path))
    keys = {"release": RELEASE, "members": existing(*NAMES), "ssh": STORED_KEY, "probe": False}
    config = {f"etcd-cluster:{key}": json.dumps(value) for key, value in keys.items()} | {"etcd-cluster:name": "c"}
    return Stack("etcd-cluster", "test", config, ("etcd-cluster:ssh",))


def succeed(call: Call) -> Printed:
    return Printed(json.dumps({"cluster_id": "c1", "members": {}}) if "converge" in call.line else "")


def run(stack: Stack, verb: Verb = "up", *, days_later: int = 0, **options: Any) -> Result:
    commands = {f"command:{place}:Command": Command(succeed) for place in ("local", "remote")}
    providers = commands | tls_providers(lambda: datetime.now(UTC) + timedelta(days=days_later))
    result = stack.run(verb, PROJECT / "__main__.py" if verb == "up" else None, providers, **options)
    assert result.errors == [], result.messages
    return result


def places(result: Result, ending: str) -> list[int]:
    found = [place for place, one in enumerate(result.operations) if one.name.endswith(ending)]
    assert found, ending
    return found


@pytest.mark.parametrize("seed", range(3))
def test_hosts_are_checked_before_they_change_and_a_destroy_is_checked_before_it_deletes(
    stack: Stack, seed: int
) -> None:
    order = Random(seed).choice  # noqa: S311
    created = run(stack, order=order)
    for name in NAMES:
        steps = [f"{name}-{step}" for step in ("vacate", "preflight", "install", "membership")]
        found = [place for step in (*steps, "c-rollout") for place in places(created, step)]
        assert found == sorted(found)

    destroyed = run(stack, "destroy", order=order)
    assert [one.name for one in destroyed.operations if "protect_data" not in one.name][:2] == [
        "c-logins",
        "c-client-files",
    ]
    assert not [one for one in destroyed.operations if one.name.endswith(("-membership", "-shutdown"))]
    assert (len(places(destroyed, "-vacate")), stack.resources) == (3, ())


def test_a_second_run_changes_nothing_until_the_certificates_are_due(stack: Stack) -> None:
    stack.config["etcd-cluster:certificates"] = json.dumps({"leaf": {"validity": "100d"}})
    run(stack)
    assert run(stack).steps == []
    renewed = run(stack, days_later=99)
    assert not [one for one in renewed.operations if one.name.endswith("-key")]
    assert places(renewed, "server-certificate")[0] < min(places(renewed, "-install")) < places(renewed, "-rollout")[0]


@pytest.mark.parametrize("finished", [1, 20, 50])
def test_the_next_run_creates_only_what_a_killed_one_has_left(stack: Stack, finished: int) -> None:
    killed = run(stack, killed_after=finished)
    assert killed.code == KILLED
    assert not {*killed.operations} & {*run(stack).operations}
    assert run(stack).steps == []
