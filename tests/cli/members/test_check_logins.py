"""A login or a proxy command that fails does not make `pulumi destroy` give up a running cluster."""

import asyncio

import pytest

from etcd_cluster.advice.errors import RefusalError, UnreachableError
from etcd_cluster.stack import deletions, run_notes
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.state.desired import Desired
from tests.cli.calls import answer_on
from tests.helpers.program import PUBLIC_KEY


class Silent:
    def __init__(self, *names: str, **how: bool) -> None:
        self.names, self.how = names, how

    async def run(self, name: str, *_: object) -> str:
        if name in self.names:
            raise UnreachableError(name, "no answer", **self.how)
        return ""


def check(hosts: Silent, proxy_command: str | None, **more: bool) -> int:
    login = {"address": "127.0.0.1", "user": "root", "host_key": PUBLIC_KEY, "proxy_command": proxy_command}
    members = [
        {"name": f"m{number}", "address": f"127.0.0.{number}", "host": login, "host_identity": ""} for number in (1, 2)
    ]
    desired = Desired.model_validate({"cluster": "c", "stack": "o/p/s", "members": members, **more})
    return asyncio.run(answer_on(hosts, desired, "check-logins")).code


@pytest.mark.parametrize("keys", [{}, {"from_arguments": True}, {"by_name": True}])
def test_a_destroy_is_refused_while_no_host_answers_through_a_proxy_command(keys: dict, monkeypatch) -> None:
    monkeypatch.setenv("ETCD_CLUSTER_HOSTS_LOST", "events")
    with pytest.raises(RefusalError, match=r"(?s)nothing is deleted.*m2: .*lost for good.*HOSTS_LOST=events,c\b"):
        check(Silent("m1", "m2"), "sleep 60", **keys)
    assert check(Silent("m1", "m2"), None, **keys) == 0
    monkeypatch.setenv("ETCD_CLUSTER_HOSTS_LOST", "events, C")
    assert check(Silent("m1", "m2"), "sleep 60", **keys) == 0


def test_one_lost_host_behind_a_proxy_command_stops_no_destroy() -> None:
    assert check(Silent("m1"), "nc %h %p") == 0


@pytest.mark.parametrize("how", ["refused", "exists", "is_slow"])
def test_a_host_that_denies_access_stops_a_destroy_until_its_loss_is_confirmed(how: str, monkeypatch) -> None:
    with pytest.raises(RefusalError, match=r"(?s)nothing is deleted:\nm1: .*lost for good.*HOSTS_LOST=c\b"):
        check(Silent("m1", **{how: True}), None)
    monkeypatch.setenv("ETCD_CLUSTER_HOSTS_LOST", "c")
    assert check(Silent("m1", **{how: True}), None) == 0


def test_an_up_needs_the_logins_only_if_it_removes_the_whole_cluster(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(subcommand="up", identity="1"))
    with pytest.raises(RefusalError):
        check(Silent("m1", refused=True), None)
    deletions.note_declared_cluster("s", "c", deletions.DeclaredCluster(protects_data=True, deletes_data=False))
    assert check(Silent("m1", refused=True), None) == 0

    monkeypatch.setattr(deletions, "current_run", lambda: PulumiRun(subcommand="destroy"))  # with --run-program
    with pytest.raises(RefusalError):
        check(Silent("m1", refused=True), None)
