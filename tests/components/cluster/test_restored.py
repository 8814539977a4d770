"""The consent for a cluster that was restored from a snapshot."""

import json

import pytest

from tests.components.stacks import RELEASE, existing
from tests.helpers.program import Program, run


def recorded(program: Program) -> object:
    return json.loads(program["c-rollout"].inputs["stdin"]["value"]).get("restored_cluster")


@pytest.mark.slow
def test_the_rollout_gets_the_consent_only_if_it_is_configured(on_hosts: Program) -> None:
    config = {"name": "c", "release": RELEASE, "members": existing("m1")}
    config["restored_cluster"] = "4190581883240112"
    had_cluster = {"pulumi:pulumi:readStackOutputs": {"outputs": {"cluster_id": "c1"}}}
    assert recorded(run(config, had_cluster)) == "4190581883240112"
    assert recorded(on_hosts) is None
    assert recorded(run(config)) is None, "a new stack must not get the hosts of another one by this key"
