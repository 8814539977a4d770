"""`pulumi up` does not continue with new CAs after a destroy has deleted those of the running members."""

from contextlib import nullcontext

import pulumi
import pytest

from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.components.hosts.ssh import first_rebuild
from etcd_cluster.components.stack import protection
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import ConfiguredValue
from etcd_cluster.environments.edits import configuration_record
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components.stacks import RELEASE, existing, recorded_state

LAST = {"cluster_id": "c1", "etcd_cluster_version": "0.8.0"}
WITHOUT_KEY = {"urn::c-hosts": {}, "urn::c-peer-authority-g1": {"type": "etcd:pki:Authority"}}


@pytest.mark.parametrize(
    ("resources", "verb", "is_refused"),
    [
        (WITHOUT_KEY, "up", True),
        (WITHOUT_KEY, "destroy", False),
        (WITHOUT_KEY | {"urn::c-peer-authority-g1-key": {}}, "up", False),
    ],
)
def test_the_program_is_refused_without_the_key_of_a_ca(resources, verb: str, is_refused: bool, monkeypatch) -> None:
    monkeypatch.setattr(protection, "current_run", lambda: PulumiRun(subcommand=verb))
    SUBJECT.set(Subject(stack="acme/p/production"))
    way_out = "pulumi destroy --stack acme/production"
    with pytest.raises(pulumi.RunError, match=way_out) if is_refused else nullcontext():
        protection.refuse_after_destroy(recorded_state(LAST, resources))


def test_a_rebuild_still_counts_after_a_destroy_has_deleted_the_membership() -> None:
    members = existing("m1")
    spec = parse({"name": "c", "release": RELEASE, "members": {"m1": members["m1"] | {"rebuild": 3}}})
    applied = configuration_record({("members", "m1", "rebuild"): ConfiguredValue(text="2")})
    vacate = {"urn::c-m1-vacate": {"type": LOCAL_COMMAND, "outputs": {"stdin": '{"members": [{"name": "m1"}]}'}}}
    assert first_rebuild("m1", spec, recorded_state({"applied_configuration": applied}, vacate)) == 2
    assert first_rebuild("m1", spec, recorded_state({}, vacate)) == 3
