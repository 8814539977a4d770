"""A cluster whose keys are arguments in a program gets its current logins from the state."""

from typing import Any

import pytest
from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import COMPONENT, EXISTING_HOST
from tests.stack.exports import only
from tests.stack.two_clusters import URN, component, stack, wanted

EVENTS = wanted("events")


def vacate(state: Desired, name: str, modified: str, **login: object) -> dict[str, Any]:
    member = state.target(name)
    member = copy_with(member, host=copy_with(member.host, **login))
    stdin = copy_with(state, members=(member,)).model_dump_json()
    return {
        "urn": f"{URN}{COMPONENT}${EXISTING_HOST}{state.cluster}-{name}-vacate",
        "parent": f"{URN}{COMPONENT}::{state.cluster}",
        "modified": modified,
        "inputs": {"stdin": stdin.replace('"private_key":null', f'"private_key":"{state.cluster} {modified}"')},
    }


@pytest.fixture(autouse=True)
def state(monkeypatch: pytest.MonkeyPatch) -> None:
    """The run that removes m3 has recorded another key, another user of m1, and another machine of m2."""
    records = [
        vacate(EVENTS, "m1", "2", user="new"),
        vacate(EVENTS, "m2", "2", user="new", host_key="ssh-ed25519 OTHER"),
        vacate(EVENTS, "m3", "1"),
        vacate(wanted("main"), "m3", "3"),
    ]
    monkeypatch.setattr(
        export, "export_stack", lambda *_, **__: stack(component(EVENTS), component(wanted("main")), records)
    )
    monkeypatch.setattr(current_config, "read_spec", lambda *_: pytest.fail("the file of the stack was read"))


def test_a_removed_member_is_uninstalled_with_the_key_that_the_others_have_now() -> None:
    member = read_roster(only(EVENTS, "m3"), "m3").target("m3")
    assert (member.host.user, member.host.private_key) == ("events", SecretStr("events 2"))


@pytest.mark.parametrize("refresh", [lambda: read_roster(EVENTS, "m3"), lambda: read_roster(EVENTS)])
def test_a_newer_login_counts_only_for_the_same_machine(refresh) -> None:
    members = refresh().members
    assert [member.host.user for member in members] == ["new", "events", "events"]
    assert {member.host.private_key for member in members} == {SecretStr("events 2")}
