"""The defaults of a cluster depend on when it was created, and never change."""

import json
from typing import Any

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.stack.defaults import with_defaults
from etcd_cluster.state.recorded import BEGUN_RUN, LOCAL_COMMAND, LastRun, engine_resources
from etcd_cluster.version import VERSION
from tests.components.stacks import RELEASE, existing
from tests.helpers.program import run

pytestmark = pytest.mark.slow

CONFIG = {"name": "c", "release": RELEASE | {"version": "3.6.18"}, "members": existing("m1")}
FIRST = {"cluster_id": "c1"}  # outputs of the first release, which had no profiles
EARLIER = {"etcd_cluster_version": VERSION}
LATER = EARLIER | {"etcd_cluster_profile": "kubernetes"}
SAFE = LATER | {"safe_defaults": True}
EIGHT_HOURS = {"mode": "periodic", "retention": "8h"}


def restarts(last: dict[str, Any], **config: Any) -> str:
    """A digest that changes if the member has to restart."""
    program = run(CONFIG | config, {"pulumi:pulumi:readStackOutputs": {"outputs": last}})
    [member] = json.loads(program["c-rollout"].inputs["stdin"]["value"])["members"]
    return member["revision"]["restart"]


@pytest.fixture(scope="module")
def kubernetes() -> str:
    return restarts(FIRST, profile="kubernetes")


def test_a_new_cluster_has_the_settings_for_kubernetes_and_compacts_and_keeps_both() -> None:
    explicit = restarts(FIRST, profile="kubernetes", settings={"auto_compaction": EIGHT_HOURS})
    assert restarts({}) == restarts({"of": "another resource"}) == restarts(SAFE) == explicit


def test_an_existing_cluster_keeps_its_settings_until_the_configuration_names_the_profile(kubernetes: str) -> None:
    assert restarts(FIRST) == restarts(EARLIER) == restarts(LATER, profile="etcd") != kubernetes
    assert restarts(LATER) == kubernetes


def test_a_new_cluster_gives_each_client_a_user_and_records_that() -> None:
    program = run(CONFIG | {"clients": {"app": {}, "calico": {"access": {"write": ["/calico/"]}}}})
    rollout = json.loads(program["c-rollout"].inputs["stdin"]["value"])
    assert rollout["authentication"] is True
    has_all = {user["name"]: user["has_all"] for user in rollout["users"]}
    assert has_all == {"admin": True, "apiserver": True, "app": True, "calico": False}
    assert program["c component"].outputs["safe_defaults"] is True


def command(**outputs: object) -> dict[str, Any]:
    return {"type": LOCAL_COMMAND, "outputs": {name: json.dumps(value) for name, value in outputs.items()}}


BOOTSTRAPPED = {"urn::c-bootstrap": command(stdout={"cluster_id": "c1"})}
BEGUN_SAFELY = {"urn::c-run": {"type": BEGUN_RUN, "outputs": {"safe_defaults": True}}}


@pytest.mark.parametrize(
    ("keys", "last", "resources", "authentication", "compacts"),
    [
        pytest.param({"authentication": False}, {}, {}, False, True, id="turned off"),
        pytest.param({}, SAFE, {}, True, True, id="recorded"),
        pytest.param({}, LATER, {}, None, False, id="existing"),
        pytest.param({}, {}, BOOTSTRAPPED | BEGUN_SAFELY, True, True, id="the first run has failed"),
        pytest.param({}, {}, BOOTSTRAPPED, None, False, id="that of an earlier release has failed"),
        pytest.param({"adopt": "cdf818194e3a8c32"}, {}, BEGUN_SAFELY, None, False, id="adopted after a refusal"),
        pytest.param({}, LATER, {"urn::c-rollout": command(stdin={"authentication": True})}, True, False, id="removed"),
    ],
)
def test_authentication_and_compaction_never_change_by_themselves(
    keys: dict[str, Any], last: dict[str, Any], resources: dict[str, Any], authentication: bool | None, compacts: bool
) -> None:
    spec = with_defaults(parse(CONFIG | keys), LastRun.parse(last), engine_resources(resources))
    assert (spec.configuration.authentication, bool(spec.etcd_settings.auto_compaction)) == (authentication, compacts)


@pytest.mark.parametrize(
    ("certificates", "days"),
    [({}, 3650), ({"authority": {"validity": "1000d"}}, 1000), ({"leaf": {"validity": "90d"}}, 90)],
)
def test_certificates_last_as_long_as_their_ca_unless_configured(certificates: dict[str, Any], days: int) -> None:
    assert parse(CONFIG | {"certificates": certificates}).certificates.leaf.validity_days == days
