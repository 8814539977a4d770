"""A rollout knows the hosts of the members that it removes."""

import json

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.previous_output import PREVIOUS
from etcd_cluster.workflows.rollout import with_departed
from tests.helpers.desired_states import desired
from tests.stack.exports import exported, only, through

NOW = copy_with(only(desired(4), "m1", "m2", "m3"), known_cluster="c1")


def test_a_member_that_left_the_configuration_is_read_from_the_stack(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: exported(through(desired(4), "recorded")))
    monkeypatch.setattr(current_config, "read_spec", lambda *_: None)
    monkeypatch.setenv(PREVIOUS, json.dumps({"members": {"m1": "1", "m2": "2", "m3": "3", "m4": "4"}}))
    assert [(target.name, target.host.user) for target in with_departed(NOW).departed] == [("m4", "recorded")]
    monkeypatch.delenv(PREVIOUS)
    assert [target.name for target in with_departed(NOW).departed] == ["m4"], "the command was started by hand"


def test_the_stack_is_not_read_if_no_member_has_left(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: pytest.fail("the stack was read"))
    monkeypatch.setenv(PREVIOUS, json.dumps({"members": {"m1": "1", "m2": "2"}}))
    assert with_departed(NOW).departed == ()
    monkeypatch.delenv(PREVIOUS)
    assert with_departed(copy_with(NOW, known_cluster="")).departed == (), "there is no cluster yet"
