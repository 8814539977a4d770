"""What a run does if it cannot read etcd's users, or if etcd denies its requests."""

from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.histories import add_m4, cluster
from tests.walk.script_faults import fail, intercept

RESTORE = ("restore", "--yes", "--from", "m1")


def test_a_restore_keeps_clients_out_until_it_has_set_up_the_users(monkeypatch) -> None:
    world = cluster(authentication=True)
    with monkeypatch.context() as patch:
        unread = "list failed\tError: context deadline exceeded\t\n"
        intercept(patch, "accounts", lambda *_: unread if world.is_restoring else None)
        failed = command(world, *RESTORE)

    assert "the users of etcd cannot be read" in one_line(failed.message)
    assert [world.machines[name].closed for name in ("m1", "m2", "m3")] == [True] * 3
    assert command(world, *RESTORE).code == 0
    assert world.machines[world.serving[0]].data.users.is_enabled


def test_the_fix_for_a_denied_request_keeps_the_configured_authentication(monkeypatch) -> None:
    world = cluster(authentication=True)
    add_m4(world)
    fail(monkeypatch, "etcdctl", "etcdserver: permission denied", request="member add")

    message = one_line(command(world, *UP).message)

    assert "gets 'permission denied'" in message
    assert "It installs a certificate for root" in message
    assert "auth disable" not in message
