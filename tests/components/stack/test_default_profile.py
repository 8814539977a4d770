"""Which settings a cluster has if its configuration names no profile."""

import json
from typing import Any

import pytest

from etcd_cluster.version import VERSION
from tests.components.stacks import RELEASE, existing
from tests.helpers.program import run

pytestmark = pytest.mark.slow

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1")}
FIRST = {"cluster_id": "c1"}  # outputs of the first release, which had no profiles
EARLIER = {"etcd_cluster_version": VERSION}
LATER = EARLIER | {"etcd_cluster_profile": "kubernetes"}


def restarts(last: dict[str, Any], **config: Any) -> str:
    """A digest that changes if the member has to restart."""
    program = run(CONFIG | config, {"pulumi:pulumi:readStackOutputs": {"outputs": last}})
    [member] = json.loads(program["c-rollout"].inputs["stdin"]["value"])["members"]
    return member["revision"]["restart"]


@pytest.fixture(scope="module")
def kubernetes() -> str:
    return restarts(FIRST, profile="kubernetes")


def test_a_new_cluster_has_the_settings_for_kubernetes_and_keeps_them(kubernetes: str) -> None:
    assert restarts({}) == restarts({"of": "another resource"}) == restarts(LATER) == kubernetes


def test_an_existing_cluster_keeps_its_settings_until_the_configuration_names_the_profile(kubernetes: str) -> None:
    assert restarts(FIRST) == restarts(EARLIER) == restarts(LATER, profile="etcd") != kubernetes
