"""The restarts that close watches, and the command `restart`. promises/access.py checks the watches."""

import pytest

from etcd_cluster.plan import planner
from etcd_cluster.plan.accounts import watches
from tests.helpers.bounds import KILL_STEP
from tests.walk.accounts import change_users
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.etcd import settle
from tests.walk.histories import assert_leads_out, cluster, configure, killed_when, lose_host
from tests.walk.laws import BrokenLawError
from tests.walk.world import Machine, Node, World


def stops(world: World) -> dict[str, int]:
    return {name: world.machines[name].stops for name in world.configuration.names}


def restarted_by(world: World, *line: str, code: int = 0) -> list[str]:
    before = stops(world)
    outcome = command(world, *line)
    assert outcome.code == code, outcome.message
    return [name for name, count in stops(world).items() if count != before[name]]


def is_removed(world: World) -> bool:
    return "other" not in world.machines["m1"].data.users.roles_of


def offboarding(size: int = 3, **keys: object) -> World:
    world = cluster(size, authentication=True, keeps_gateway=True, **keys)
    settle(world)
    configure(world, other_client="")
    return world


def test_the_walk_notices_a_watch_that_stays_open(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(planner, "with_restarts", lambda planned, *_: planned)
    with pytest.raises(BrokenLawError, match="other has lost access to /other/, but still watches it"):
        command(offboarding(), *UP)


@pytest.mark.parametrize("keys", [{}, {"vms": Hardware()}, {"clients": CLIENT_HOSTS}], ids=["hosts", "VMs", "clients"])
def test_a_new_cluster_with_users_restarts_nothing(keys: dict[str, object]) -> None:
    assert stops(cluster(authentication=True, **keys)) == stops(cluster(**keys))


def test_the_first_client_hosts_do_not_make_an_empty_cluster_new(monkeypatch: pytest.MonkeyPatch) -> None:
    world = offboarding()
    monkeypatch.setattr(watches, "FIRST_REVISION", 10**9)  # the clients of the walk always write
    world.nodes = {name: Node() for name in CLIENT_HOSTS}
    configure(world, clients=CLIENT_HOSTS)
    assert restarted_by(world, *UP) == ["m1", "m2", "m3"]


def test_a_role_that_is_lost_when_its_user_is_recreated_counts_as_revoked() -> None:
    world = cluster(authentication=True)
    change_users(world, "m1", "user delete other", "user add --no-password other", "user grant-role other root")
    settle(world)
    assert restarted_by(world, *UP) == ["m1", "m2", "m3"]


@pytest.mark.parametrize("verb", ["restart", "reboot"])
def test_a_reinstalled_host_is_not_interrupted(verb: str) -> None:
    world = cluster()
    world.machines["m2"] = Machine()
    settle(world)
    assert restarted_by(world, verb, "m2", code=3) == []


def test_a_restore_leaves_no_restart_due() -> None:
    world = killed_when(is_removed, offboarding())
    assert command(world, "restore", "--yes", "--from", "m1").code == 0
    assert restarted_by(world, *UP) == []


@pytest.mark.slow
@pytest.mark.parametrize("edit", [{}, {"other_client": "read"}, {"authentication": None}], ids=str)
def test_wherever_a_run_is_killed_the_next_one_closes_the_watches(edit: dict[str, object]) -> None:
    start = offboarding()
    for changes in range(0, 99, KILL_STEP):
        world = start.copy()
        if command(world, *UP, killed_after=changes).code != KILLED:
            break
        command(world, *STATUS)
        configure(world, **edit)
        assert [command(world, *line).code for line in (UP, STATUS)] == [0, 0]
    assert changes > 15


@pytest.mark.parametrize(("size", "restarted"), [(3, []), (5, ["m1", "m2", "m4", "m5"])])
def test_no_run_succeeds_while_an_unreachable_member_can_serve_the_watch(size: int, restarted: list[str]) -> None:
    world = offboarding(size)
    world.machines["m3"].power = "silent"
    assert (restarted_by(world, *UP, code=3), is_removed(world)) == (restarted, True)
    assert restarted_by(world, *UP, code=3) == []
    assert_leads_out(world)
    world.machines["m3"].power = "on"
    assert restarted_by(world, *UP) == sorted({*world.configuration.names} - {*restarted})


def test_the_watches_at_the_other_members_can_be_closed_at_the_cost_of_quorum() -> None:
    world = offboarding()
    lose_host(world, "m3")
    settle(world)
    assert "converge --allow-interruption" in command(world, *UP).message
    assert restarted_by(world, "converge", "--allow-interruption", code=3) == ["m1", "m2"]
    assert_leads_out(world)


def test_a_pause_holds_back_neither_the_revocation_nor_the_restarts_but_still_its_change() -> None:
    world = offboarding()
    configure(world, settings="faster", pause_after=1)
    assert (restarted_by(world, *UP), is_removed(world)) == (["m1", "m2", "m3"], True)
    assert sum(world.machines[name].running.settings.startswith("faster") for name in world.serving) == 1


def test_authentication_is_not_turned_on_while_a_pause_holds_back_the_certificates_of_the_tools() -> None:
    world = cluster()
    configure(world, authentication=True, generation=2, settings="faster", pause_after=1)
    assert "authentication cannot be turned on" in command(world, *UP).message
    assert_leads_out(world)


@pytest.mark.parametrize("verb", ["restart", "reboot"])
def test_a_restart_by_command_is_not_repeated(verb: str) -> None:
    world = killed_when(is_removed, offboarding())
    assert restarted_by(world, verb, "m2") == ["m2"]
    assert restarted_by(world, *UP) == ["m1", "m3"]


def test_restart_skips_a_host_that_is_down_only_if_quorum_allows_it() -> None:
    world = cluster(5)
    lose_host(world, "m5")
    settle(world)
    assert restarted_by(world, "restart") == ["m1", "m2", "m3", "m4"]
    assert restarted_by(world, "restart", "m1", "m5", code=3) == []
    lose_host(world, "m4")
    settle(world)
    assert restarted_by(world, "restart", "--yes", code=3) == []


def test_restart_needs_consent_with_fewer_than_three_members() -> None:
    world = cluster(2)
    assert restarted_by(world, "restart", code=3) == []
    assert restarted_by(world, "restart", "--yes") == ["m1", "m2"]
