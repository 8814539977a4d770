"""A run succeeds only if its clients still work. Each command also passes the laws of the walk."""

import pytest

from etcd_cluster.advice.actions import RevertKeys
from etcd_cluster.advice.errors import ScriptError
from tests.helpers.bounds import KILL_STEP
from tests.walk.client_histories import ALL, status_of, steps, up, with_clients
from tests.walk.client_hosts import ClientShell, working
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS
from tests.walk.events import NETWORKS, WRONG_NETWORKS, lose_state
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    delete_data,
    killed_when,
    lose_host,
    remove_m1,
)
from tests.walk.hosts import Connections
from tests.walk.observed import CLOCK
from tests.walk.world import Connection, Node, World


def with_users() -> World:
    world = cluster(clients=CLIENT_HOSTS, authentication=True)
    assert working(world) == ALL
    return world


def users(world: World, member: str = "m1") -> set[str]:
    return {name for name in world.machines[member].data.users.roles_of if name.startswith(("apiserver", "db"))}


def firewalls(world: World) -> list[str]:
    return [machine.files for machine in world.machines.values()]


def signers(world: World) -> list[str]:
    return [node.certificate.split()[0] for node in world.nodes.values()]


@pytest.fixture
def scripts(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, str]]:
    """The host and the name of each script that runs."""
    ran, run = [], Connections.run

    async def note(self, name, script, seconds=None):
        ran.append((name, script.values.get("REQUESTS") or script.name))
        return await run(self, name, script, seconds)

    monkeypatch.setattr(Connections, "run", note)
    return ran


@pytest.mark.parametrize("line", [UP, STATUS, ("converge",)])
def test_without_changes_no_command_of_a_client_runs(line: tuple[str, ...], scripts: list) -> None:
    world = with_clients()
    scripts.clear()
    assert command(world, *line).code == 0
    assert {script for host, script in scripts if " on " in host} == {"client_hosts_observe"}


def test_a_run_that_is_refused_after_it_has_tried_the_clients_records_no_failed_check() -> None:
    world = with_clients()
    world.nodes["db1"].is_broken = True
    add_m4(world)
    world.machines["m4"].set_fault("rejects the key")
    assert command(world, *UP, "--skip-preview").code
    assert not world.nodes["db1"].has_failed_check


def test_a_client_whose_host_has_missed_a_change_is_tried_by_the_first_run_that_reaches_it() -> None:
    world = with_users()
    world.nodes["db1"].power = "silent"
    configure(world, prefix="/typo/")
    assert command(world, *UP).code == 0
    world.nodes["db1"].power = "on"
    command(world, *UP)
    assert command(world, *STATUS).code == 4
    assert_leads_out(world)


def test_a_renamed_client_connects_again_before_its_old_user_is_deleted() -> None:
    world = with_users()
    configure(world, suffix="-b")
    progress = up(world)
    assert steps(progress) == [
        "update apiserver-b on cp1 with a restart (client.crt, client.key)",
        "update apiserver-b on cp2 with a restart (client.crt, client.key)",
        "update db-b on db1 with a reload (client.crt, client.key)",
        *(f"restart {name} (to close open watches)" for name in ("m2", "m3", "m1")),
    ]
    assert (working(world), users(world)) == (ALL, {"apiserver-b", "db-b"})


def test_a_client_gets_its_new_user_before_its_new_name_also_if_a_member_leaves() -> None:
    world = with_users()
    remove_m1(world)
    configure(world, suffix="-b")
    up(world)
    assert (working(world), users(world, "m2")) == (ALL, {"apiserver-b", "db-b"})


def test_a_gateway_client_that_fails_under_a_new_name_gets_its_password_back(monkeypatch: pytest.MonkeyPatch) -> None:
    run = ClientShell._command

    def log_in_as_db(shell: ClientShell) -> str:
        """Like Patroni, it has its user name in its own settings."""
        is_valid = shell.world.machines["m1"].data.users.passwords["db"] == shell.node.files["password"]
        return run(shell) if is_valid or shell["COMMAND"] == "reload" else "1\nauthentication failed"

    world = cluster(clients=("db1",), authentication=True, password="of-db")
    monkeypatch.setattr(ClientShell, "_command", log_in_as_db)
    configure(world, suffix="-b", password="of-db-b")
    for _ in range(2):
        failed = command(world, *UP)
        assert (failed.code, world.nodes["db1"].files["password"]) == (1, "of-db"), failed.message
        assert "It has its previous files again, and works with them" in failed.message


def test_a_client_that_is_renamed_before_authentication_is_enabled_keeps_working() -> None:
    world = with_clients()
    configure(world, suffix="-b", authentication=False)
    up(world)
    configure(world, authentication=True)
    up(world)
    assert working(world) == ALL


@pytest.mark.parametrize("host", ["cp2", "db1"])
def test_the_old_user_stays_while_a_host_cannot_get_the_new_name(host: str) -> None:
    world = with_users()
    world.nodes[host].power = "silent"
    configure(world, suffix="-b")
    for _ in range(2):
        refused = command(world, *UP)
        assert (refused.code, working(world)) == (3, ALL)
        assert "still uses that name, and would be locked out" in refused.message
    assert_leads_out(world)


def test_authentication_waits_for_a_host_that_has_missed_a_renaming() -> None:
    world = with_clients()
    world.nodes["db1"].power = "silent"
    configure(world, suffix="-b", authentication=False)
    up(world)
    configure(world, authentication=True)
    assert "db keeps its access: db-b on db1 still uses that name" in command(world, *UP).message
    assert_leads_out(world)


def test_status_reports_an_api_server_that_an_earlier_release_has_left_with_a_deleted_user() -> None:
    world = with_users()
    node = world.nodes["cp1"]
    node.connections = {member: Connection("deleted", one.stops) for member, one in node.connections.items()}
    code, message = status_of(world)
    assert code == 4
    assert "apiserver on cp1: the API server is not ready" in message
    assert "pkill --exact --ns 1 --nslist net kube-apiserver" in message
    assert_leads_out(world)


def test_a_firewall_rule_that_locks_out_a_client_is_undone() -> None:
    world = with_clients()
    before = world.copy()
    configure(world, networks=WRONG_NETWORKS)
    failed = command(world, *UP)
    assert "these clients cannot connect to m1: apiserver on cp1, db on db1" in failed.message
    assert "`client_networks`, so that it includes 198.51.100.1" in failed.message
    assert (failed.code, firewalls(world), working(world)) == (1, firewalls(before), ALL)
    assert_leads_out(world)


def test_the_first_firewall_of_an_adopted_cluster_does_not_lock_out_a_client() -> None:
    world = with_clients()
    cluster_id = world.stack.cluster_id
    lose_state(world)
    for machine in world.machines.values():
        machine.files = ""  # as on the hosts of any other installer
    configure(world, adopt=cluster_id, networks=WRONG_NETWORKS)
    failed = command(world, *UP)
    assert (failed.code, working(world)) == (1, ALL)
    assert "these clients cannot connect to m1: apiserver on cp1, db on db1" in failed.message
    assert "The firewall of m1 accepts clients from any address" in failed.message
    assert_leads_out(world)


def test_a_host_that_cannot_try_the_new_rules_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    world, run = with_clients(), Connections.run

    async def fail_to_try(self, name, script, seconds=None):
        if (name, script.name) == ("db on db1", "client_hosts_names"):
            raise ScriptError(name, script.name, 1, "cannot fork")
        return await run(self, name, script, seconds)

    monkeypatch.setattr(Connections, "run", fail_to_try)
    configure(world, networks=NETWORKS)
    assert "db on db1 was not checked: cannot fork" in up(world)


def test_a_run_that_is_killed_before_it_undoes_a_rule_has_blocked_only_one_member() -> None:
    world = with_clients()
    before = firewalls(world)
    configure(world, networks=WRONG_NETWORKS)
    world = killed_when(lambda later: firewalls(later) != before, world)
    assert (firewalls(world)[1:], working(world)) == (before[1:], ALL)
    assert command(world, *UP).code == 1
    assert_leads_out(world)


def test_a_rule_that_probably_locks_out_an_unreachable_host_is_undone() -> None:
    world = cluster(clients=("cp2", "db1"))
    world.nodes["db1"].power = "silent"
    configure(world, networks=WRONG_NETWORKS)
    assert "probably lock out these unreachable clients: db on db1" in command(world, *UP).message
    configure(world, networks=NETWORKS)
    up(world)
    assert working(world) == ["cp2", "db1"]


def test_a_host_that_is_removed_from_the_configuration_can_be_locked_out() -> None:
    world = with_clients()
    configure(world, authentication=False, networks=WRONG_NETWORKS, clients=("cp2",))
    up(world)
    assert working(world) == ["cp2"]


def test_a_revoked_permission_fails_the_run_once_and_is_not_given_back() -> None:
    world = with_users()
    configure(world, prefix="/bd/")
    failed = command(world, *UP)
    assert "these clients stopped working: db on db1" in failed.message
    assert failed.fix[0].actions[0] == RevertKeys()
    assert "also to anyone who has stolen the key" in failed.message
    assert (failed.code, working(world)) == (1, ["cp1", "cp2"])
    assert "c needs attention" in up(world)
    code, message = status_of(world)
    assert (code, message.count("db on db1: its check failed when a run last tried it")) == (4, 1)
    assert_leads_out(world)


@pytest.mark.parametrize("host", ["cp1", "db1"])
def test_a_client_that_was_broken_before_blocks_neither_a_repair_nor_a_change(host: str) -> None:
    world = with_clients()
    world.nodes[host].is_broken = True
    delete_data(world)
    configure(world, settings="faster")
    assert "c needs attention: the host of a client has a problem" in up(world)
    assert status_of(world)[0] == 4
    world.nodes[host].is_broken = False
    up(world)
    assert status_of(world)[0] == 0


def test_a_client_whose_check_cannot_run_does_not_count_as_healthy(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(shell: ClientShell) -> None:
        raise ScriptError(shell.name, shell.script.name, 1, "no space left on device")

    world = with_clients()
    monkeypatch.setattr(ClientShell, "_command", fail)
    configure(world, settings="faster")
    progress = up(world)
    assert "db on db1 was not checked: no space left on device" in progress
    assert "c needs attention" in progress


@pytest.mark.parametrize("host", ["cp1", "db1"])
def test_a_revocation_reaches_the_other_hosts_before_it_fails_for_a_broken_one(host: str) -> None:
    world = with_clients()
    world.nodes[host].is_broken = True
    configure(world, generation=2, revoke=True)
    failed = command(world, *UP)
    assert f"on {host} does not work. It keeps its new files" in failed.message
    assert (failed.code, signers(world)) == (1, ["1g2"] * 3)
    assert working(world) == [name for name in ALL if name != host]
    assert status_of(world)[0] == 4
    for phase in ("trust", "sign", "done"):
        up(world)
        assert world.stack.completed.phase == phase


def expire_first_certificates(monkeypatch: pytest.MonkeyPatch) -> None:
    observe = ClientShell._observe

    def observe_later(shell: ClientShell) -> str:
        has_expired = shell.node.certificate.split()[1] == "1"
        return f"clock {CLOCK + 4000 * 86400}\n" * has_expired + observe(shell)

    monkeypatch.setattr(ClientShell, "_observe", observe_later)


@pytest.mark.parametrize("host", ["cp1", "db1"])
def test_a_broken_client_does_not_get_its_expired_certificate_back(host: str, monkeypatch: pytest.MonkeyPatch) -> None:
    world = with_clients()
    expire_first_certificates(monkeypatch)
    world.nodes[host].is_broken = True
    configure(world, leaf=2)
    failed, second = command(world, *UP), command(world, *UP)
    assert [node.certificate.split()[1] for node in world.nodes.values()] == ["2"] * 3
    assert (failed.code, second.code, status_of(world)[0]) == (1, 0, 4)
    assert "It keeps its new files, because its previous certificate has expired" in failed.message


@pytest.mark.parametrize("host", ["cp1", "db1"])
@pytest.mark.parametrize("cause", ["expired", "revoked"])
def test_an_interrupted_update_does_not_bring_unusable_files_back(
    cause: str, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = with_clients()
    world.nodes[host].is_broken = True
    unusable = world.nodes[host].files["client.crt"]
    if cause == "expired":
        expire_first_certificates(monkeypatch)
        configure(world, leaf=2)
    else:
        configure(world, generation=2, revoke=True)
    world = killed_when(lambda later: later.nodes[host].previous, world)
    failed = command(world, *UP)
    assert world.nodes[host].files["client.crt"] != unusable
    assert (failed.code, failed.message.count("It keeps its new files")) == (1, 1)
    up(world)


def test_a_reload_that_keeps_failing_leaves_no_other_host_expired(monkeypatch: pytest.MonkeyPatch) -> None:
    world, run = with_clients(), ClientShell._command
    world.nodes["db2"] = Node()
    configure(world, clients=(*CLIENT_HOSTS, "db2"))
    up(world)
    expire_first_certificates(monkeypatch)
    monkeypatch.setattr(ClientShell, "_command", lambda shell: "1\n" if shell.host == "db1" else run(shell))
    configure(world, leaf=2)
    assert [command(world, *UP).code for _ in range(2)] == [1, 1]
    assert [node.certificate.split()[1] for node in world.nodes.values()] == ["2"] * 4


def test_a_reload_that_fails_in_a_revocation_is_repeated(monkeypatch: pytest.MonkeyPatch) -> None:
    world = with_clients()
    configure(world, generation=2, revoke=True)
    with monkeypatch.context() as patch:
        patch.setattr(ClientShell, "_command", lambda shell: "127\n" if shell["COMMAND"] == "reload" else "0\n")
        codes = [command(world, *UP).code for _ in range(2)]
    assert signers(world) == ["1g2"] * 3
    up(world)
    assert (working(world), codes) == (ALL, [1, 1])


def test_a_revocation_in_the_last_phase_of_a_rotation_does_not_wait_for_a_broken_client() -> None:
    world = with_clients()
    configure(world, generation=2)
    up(world)
    up(world)
    world.nodes["cp1"].is_broken = True
    configure(world, revoke=True)
    assert command(world, *UP).code == 1
    configure(world, revoke=False)
    up(world)
    assert {world.machines[name].certificates[1] for name in world.serving} == {("1g2",)}
    assert world.stack.completed.phase == "done"


@pytest.mark.parametrize("ending", ["killed", "paused", "finished"])
def test_a_revocation_that_has_begun_cannot_be_reverted(ending: str) -> None:
    world = with_clients()
    configure(world, generation=2, revoke=True, pause_after=int(ending == "paused"))
    if ending == "killed":
        world = killed_when(lambda later: not working(later), world)
    else:
        up(world)
    configure(world, generation=1, revoke=False, pause_after=0)
    refused = command(world, *UP)
    assert (refused.code, refused.message.count("would accept a stolen key again")) == (3, 1)
    assert_leads_out(world)
    configure(world, generation=2)
    up(world)
    assert (world.stack.completed.revoked, working(world)) == (True, ALL)


def test_authentication_is_enabled_once_while_a_host_is_down(scripts: list) -> None:
    world = cluster()
    lose_host(world, "m1")
    configure(world, authentication=True)
    assert "until these members have restarted" in command(world, *UP).message
    assert [script for _, script in scripts if script.startswith("auth ")] == ["auth enable"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "kill_points"),
    [({"suffix": "-b"}, 37), ({"networks": WRONG_NETWORKS}, 5), ({"generation": 2, "revoke": True}, 27)],
)
def test_a_change_for_clients_that_is_killed_anywhere_is_finished(keys: dict, kill_points: int) -> None:
    first = with_users()
    configure(first, **keys)
    for changes in range(0, 99, KILL_STEP):
        world = first.copy()
        if command(world, *UP, killed_after=changes).code != KILLED:
            break
        assert_leads_out(world)
    assert kill_points <= changes < kill_points + KILL_STEP


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_a_restore_does_not_bring_back_a_firewall_rule_that_was_undone(*, is_interrupted: bool) -> None:
    world, restore = with_clients(), ("restore", "--yes", "--from", "m1")
    before = firewalls(world)
    configure(world, networks=WRONG_NETWORKS)
    assert command(world, *UP).code == 1
    world.configuration = world.previous
    if is_interrupted:
        world = killed_when(lambda later: all(later.machines[name].closed for name in world.serving), world, restore)
    assert (command(world, *restore).code, working(world)) == (0, ALL)
    up(world)
    assert firewalls(world) == before
