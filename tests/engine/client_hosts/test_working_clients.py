"""A run succeeds only if its clients still work. The members are on m1 to m3, and the client is on m4 and m5."""

import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import VERSION, Machines, lab, made
from tests.engine.helpers.adoption_clusters import SHARED, shared_folder
from tests.engine.helpers.members import named, set_members
from tests.engine.helpers.nodes import address, logins
from tests.engine.helpers.stack import PROJECT, Stack, wait_for_end
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

MEMBERS, HOSTS = ("m1", "m2", "m3"), ("m4", "m5")
ETCDCTL = f'{SHARED}/etcdctl --cacert ca.crt --cert client.crt --key client.key --endpoints "$(cat endpoints)"'
WRITE = f"{ETCDCTL} --command-timeout 3s put /app/a b"
CHECK = f"echo >>/root/checks && test ! -e /root/broken && {WRITE}"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("working", 5) as those:
        yield those


def configure_client(stack: Stack, machines: Machines, prefix: str = "/app/", name: str = "app") -> None:
    client = {"hosts": logins(machines, *HOSTS), "directory": "/etc/app", "check": CHECK, "timeout": "8s"}
    stack.configure({"clients": {name: client | {"access": {"write": [prefix]}}}})


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    shutil.copy(PROJECT / ".cache/release" / VERSION / "etcdctl", shared_folder(machines))
    keys = {"certificates": {"clients": []}, "limits": {"quiet": "1s"}, "allow": ["no_backups"]}
    keys["authentication"] = False  # a test turns it on
    created = Stack("working", tmp_path_factory.mktemp("working"), machines.config("test", **keys))
    created.secret("ssh.private_key", machines.key)
    set_members(created, machines, named(*MEMBERS))
    configure_client(created, machines)
    created.up()
    yield created
    created.forget()


def working(machines: Machines) -> list[str]:
    return [host for host in HOSTS if not machines.attempt(host, f"cd /etc/app && {WRITE}").returncode]


def rules(machines: Machines) -> list[str]:
    return [machines.run(name, "nft --stateless list table inet etcd") for name in MEMBERS]


def status(stack: Stack) -> tuple[int, str]:
    done = stack.attempt_operation("status")
    return done.returncode, one_line(done.stdout)


def test_only_an_edit_that_reaches_the_hosts_tries_the_clients(stack: Stack, machines: Machines) -> None:
    checks = machines.run("m4", "cat /root/checks")
    stack.configure({"allow": ["no_backups", "even_size"]})
    stack.up()
    assert (status(stack)[0], machines.run("m4", "cat /root/checks")) == (0, checks)
    stack.configure({"defrag": False})
    assert "try the clients: app on m4, app on m5" in stack.planned_up()
    assert machines.run("m4", "cat /root/checks") != checks
    stack.pulumi("preview", "--expect-no-changes")


def test_a_client_that_stops_working_before_the_rollout_fails_the_run(stack: Stack, machines: Machines) -> None:
    """This edit has no step in the rollout. The client on m5 fails while Pulumi installs it."""
    stack.configure({"metrics_textfile": "/var/lib/metrics"})
    run = stack.start("up", "--yes", "--skip-preview")
    assert any("-install" in line for line in run.stdout)
    machines.run("m5", "touch /root/broken")
    assert "these clients stopped working: app on m5." in one_line(wait_for_end(run).stdout)
    machines.run("m5", "rm /root/broken")
    stack.up()
    assert status(stack)[0] == 0


def test_a_typo_in_client_networks_is_named_by_the_preview_and_undone(stack: Stack, machines: Machines) -> None:
    before, (m4, m5) = rules(machines), (address(machines, host) for host in HOSTS)
    stack.configure({"client_networks": [f"{m4}/32", "198.51.100.0/24"]})
    preview = one_line(stack.pulumi("preview"))
    assert f"app on m5 is probably locked out: client_networks does not include {m5}" in preview
    assert "app on m4 is probably" not in preview
    failed = stack.failed_up()
    assert "these clients cannot connect to m1: app on m5" in one_line(failed)
    assert f"Correct `client_networks`, so that it includes {m5}" in one_line(failed)
    assert (rules(machines), working(machines)) == (before, [*HOSTS])
    stack.configure({"client_networks": [f"{m4}/32", f"{m5}/32"]})
    stack.up()
    assert (status(stack)[0], working(machines)) == (0, [*HOSTS])


def test_authentication_is_enabled_once_while_a_host_is_down(stack: Stack, machines: Machines) -> None:
    lab("machines", "kill", "m1", "--set", machines.name)
    stack.configure({"authentication": True})
    assert "until these members have restarted: m1, m2, m3" in one_line(stack.failed_up())
    journal = machines.run("m2", "journalctl -u etcd -o cat")
    assert (journal.count("enabled authentication"), journal.count("disabled authentication")) == (1, 0)
    lab("machines", "start", "m1", "--set", machines.name)
    stack.up()
    assert status(stack)[0] == 0


def test_a_wrong_permission_fails_the_run_and_status_until_it_is_corrected(stack: Stack, machines: Machines) -> None:
    stack.configure({"authentication": True})
    stack.up()
    configure_client(stack, machines, prefix="/pap/")
    failed = stack.failed_up()
    assert "these clients stopped working: app on m4, app on m5" in one_line(failed)
    assert "permission denied" in one_line(failed)
    code, text = status(stack)
    assert (code, "app on m4: its check failed" in text, working(machines)) == (4, True, [])
    configure_client(stack, machines)
    stack.up()
    assert (status(stack)[0], working(machines)) == (0, [*HOSTS])


def test_a_revocation_passes_a_broken_host_and_cannot_be_reverted(stack: Stack, machines: Machines) -> None:
    generation = stack.outputs().get("authorities", {}).get("generation", 1)
    machines.run("m4", "touch /root/broken")
    stack.configure(
        {"certificates": {"clients": [], "authority": {"generation": generation + 1, "revoke_former": "now"}}}
    )
    failed = stack.failed_up()
    assert "app on m4 does not work. It keeps its new files" in one_line(failed)
    assert (working(machines), status(stack)[0]) == ([*HOSTS], 4)

    stack.configure({"certificates": {"clients": [], "authority": {"generation": generation}}})
    assert "Members would accept a stolen key again" in one_line(stack.failed_up())
    stack.set_key("certificates.authority.generation", str(generation + 1))
    machines.run("m4", "rm /root/broken")
    for phase in ("trust", "sign", "done"):
        assert f"phase '{phase}'" in stack.up()
        assert machines.run("m1", "grep -c BEGIN /opt/etcd/ssl/client-ca.crt") == "1\n"
    assert (status(stack)[0], working(machines)) == (0, [*HOSTS])


def test_a_pause_in_the_last_phase_keeps_the_previous_cas(stack: Stack, machines: Machines) -> None:
    generation = stack.outputs().get("authorities", {}).get("generation", 1)
    previous_key = f"test-peer-authority-g{generation}-key"
    stack.set_key("certificates.authority.generation", str(generation + 1))
    for phase in ("trust", "sign", "check"):
        assert f"phase '{phase}'" in stack.up()
    stack.configure({"pause_after": 1})
    assert "is paused" in stack.up()
    assert previous_key in stack.pulumi("stack", "export")
    stack.configure({"pause_after": 0})
    assert "phase 'done'" in stack.up()
    assert previous_key not in stack.pulumi("stack", "export")
    assert (status(stack)[0], working(machines)) == (0, [*HOSTS])


def test_a_client_gets_a_new_name_while_a_member_leaves(stack: Stack, machines: Machines) -> None:
    stack.configure({"authentication": True, "allow": ["no_backups", "even_size"]})
    stack.up()
    set_members(stack, machines, named("m2", "m3"))
    configure_client(stack, machines, name="shop")
    stack.up()
    assert (status(stack)[0], working(machines)) == (0, [*HOSTS])
    users = machines.run("m2", "etcdctl user list").split()
    assert ("shop" in users, "app" in users) == (True, False)
