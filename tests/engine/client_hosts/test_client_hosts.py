"""A plain client on two machines follows its cluster, without a manual step."""

import json
import shutil
from collections.abc import Iterator

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers.adoption_clusters import SHARED, shared_folder
from tests.engine.helpers.members import named, plan, set_members
from tests.engine.helpers.stack import PROJECT, Stack

pytestmark = pytest.mark.soak

DIRECTORY = "/etc/it's a $client"
QUOTED = '"/etc/it\'s a \\$client"'
HOSTS = ("m2", "m3")
ETCDCTL = f"runuser -u app -- {SHARED}/etcdctl --cacert ca.crt --cert client.crt --key client.key"
AS_CLIENT = f'{ETCDCTL} --endpoints "$(cat endpoints)" --command-timeout 3s'
# Each reload notes the endpoints, and the members at that moment.
RELOAD = f"echo $(cat endpoints) $({AS_CLIENT} member list | cut -d, -f3,6 | sort) >>/root/reloads"
CHECK = f"{AS_CLIENT} put checked yes && test ! -e /root/broken"


def reloads(machines: Machines, host: str) -> list[str]:
    return machines.run(host, "cat /root/reloads").splitlines()


def files(machines: Machines, host: str) -> dict[str, str]:
    names = ("ca.crt", "client.crt", "client.key")
    return {name: machines.run(host, f"cat {QUOTED}/{name}") for name in names}


def assert_current(machines: Machines, stack: Stack) -> None:
    local = {path.name: path.read_text() for path in (PROJECT / ".clients" / stack.name / "app").iterdir()}
    for host in HOSTS:
        assert files(machines, host) == local
        machines.run(host, f"cd {QUOTED} && {CHECK}")


def repair_a_difference(machines: Machines, stack: Stack) -> None:
    machines.run("m3", f"chmod 644 {QUOTED}/client.key")
    status = stack.attempt_operation("status", "--json")
    found = {host["host"]: host["outdated_files"] for host in json.loads(status.stdout)["client_hosts"]}
    assert (status.returncode, found) == (4, {"m2": [], "m3": ["client.key"]})
    stack.up()
    assert "app on m3: files current, endpoints current, valid until 20" in stack.operation("status").stdout


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """New machines for each test."""
    with made("clienth") as those:
        yield those


@pytest.fixture
def client(machines: Machines, stack: Stack) -> dict:
    """The configuration of the client `app`, which has its first files from a cluster of one member."""
    shutil.copy(PROJECT / ".cache/release" / VERSION / "etcdctl", shared_folder(machines))
    members = machines.config("test")["members"]
    logins = {name: {key: members[name][key] for key in ("address", "host_key")} for name in HOSTS}
    client = {"hosts": logins, "directory": DIRECTORY, "owner": "app", "reload": RELOAD, "check": CHECK}
    for host in HOSTS:
        machines.run(host, "useradd app")
    for host in members:
        machines.run(host, "echo MaxSessions 2 >/etc/ssh/sshd_config.d/10-few.conf && systemctl restart ssh")
    set_members(stack, machines, named("m1"))
    stack.configure({"clients": {"app": client}, "certificates": {"clients": []}, "limits": {"quiet": "1s"}})
    stack.up()
    assert_current(machines, stack)
    rights = machines.run("m3", f"cd {QUOTED} && stat -c '%n %U %a' * && ls -A | wc -l").splitlines()
    assert rights == ["ca.crt app 644", "client.crt app 644", "client.key app 600", "endpoints app 644", "4"]
    return client


def renew_with_a_check_that_fails_on_the_first_host(machines: Machines, stack: Stack, client: dict) -> None:
    before = files(machines, "m2")
    machines.run("m2", "touch /root/broken")
    stack.configure({"clients": {"app": client | {"timeout": "2s"}}})
    stack.set_key("certificates.leaf.validity", "300d")
    assert "update app on m2 with a reload (client.crt), then update app on m3" in plan(stack.pulumi("preview"))
    failed = stack.failed_up()
    assert "app on m2: after clients.app.timeout, 2 s: clients.app.check exited with code 1" in failed
    assert "PRIVATE KEY" not in failed
    assert [files(machines, host) for host in HOSTS] == [before, before]
    assert [len(reloads(machines, host)) for host in HOSTS] == [3, 1]
    machines.run("m2", "rm /root/broken")
    stack.configure({"clients": {"app": client}})
    assert "copies of the previous one" not in stack.up()
    assert_current(machines, stack)
    assert files(machines, "m2") != before


def rotate(machines: Machines, stack: Stack) -> None:
    stack.set_key("certificates.authority.generation", "2")
    for phase in ("trust", "sign", "check", "done"):
        output = stack.up()
        assert f"phase '{phase}'" in output
        assert "new files" not in output
        assert_current(machines, stack)


def add_m3_and_replace_m1(machines: Machines, stack: Stack, client: dict) -> None:
    """The client gets its endpoints while all three members vote."""
    urls = {machine["name"]: f"https://{machine['address']}:2379" for machine in machines.machines}
    stack.configure({"allow": ["even_size"]})
    set_members(stack, machines, named("m1", "m3"))
    stack.up()
    set_members(stack, machines, named("m2", "m3"))
    stack.configure({"clients": {"app": client | {"hosts": {"m2": None, "m3": client["hosts"]["m3"]}}}})
    stack.up()
    assert reloads(machines, "m3")[-1] == f"{urls['m2']},{urls['m3']} m1, false m2, false m3, false"
    assert_current(machines, stack)


def leave_the_files_on_hosts(machines: Machines, stack: Stack, client: dict) -> None:
    stack.configure({"clients": {"app": client | {"hosts": {"m2": None}}}})
    assert f"stay on their hosts, and no client is stopped:\n      - app on m3: {DIRECTORY}\n" in stack.up()
    before = files(machines, "m2")
    assert f"app on m2: {DIRECTORY}" in stack.pulumi("destroy", "--yes", "--skip-preview")
    assert [files(machines, host) for host in HOSTS] == [before, before]


def test_a_client_keeps_its_files_if_its_check_fails_and_follows_a_renewal_and_a_rotation(
    machines: Machines, stack: Stack, client: dict
) -> None:
    renew_with_a_check_that_fails_on_the_first_host(machines, stack, client)
    rotate(machines, stack)


def test_a_client_is_repaired_follows_new_members_and_keeps_its_files_in_the_end(
    machines: Machines, stack: Stack, client: dict
) -> None:
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    repair_a_difference(machines, stack)
    rotate(machines, stack)
    add_m3_and_replace_m1(machines, stack, client)
    leave_the_files_on_hosts(machines, stack, client)
