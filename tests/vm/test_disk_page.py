"""The blocks of docs/disk.md, word for word. m3 is a VM, and the other members are container machines."""

import re
from collections.abc import Iterator
from ipaddress import ip_address
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, made, start_lab
from tests.engine.helpers.members import listed, voters
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing
from tests.helpers.wrapping import one_line
from tests.vm.dev import PROJECT, SECONDS, dev_configuration
from tests.vm.plain_host import DISK, PlainHost

pytestmark = [pytest.mark.vm, pytest.mark.soak]

FORMAT, MOUNT, STOP, COPY, DELETE = re.findall("```sh\n(.*?)```", (PROJECT / "docs/disk.md").read_text(), re.DOTALL)
DATA = "/opt/etcd/data"
LOSE_DISK = f"systemctl stop {DATA} && wipefs --all {DISK}"


@pytest.fixture
def machines() -> Iterator[Machines]:
    start_lab()
    with made("disk", 2) as those:
        yield those


@pytest.fixture
def host(machines: Machines, tmp_path: Path) -> Iterator[PlainHost]:
    vm = PlainHost(tmp_path, str(ip_address(machines.machines[-1]["address"]) + 1))
    yield vm
    vm.cut_power()


@pytest.fixture
def stack(machines: Machines, host: PlainHost, tmp_path: Path) -> Iterator[Stack]:
    dev = dev_configuration()
    config = machines.config("disk", **{key: dev[key] for key in ("settings", "limits", "preflight")})
    config["members"]["m3"] = host.member
    new = Stack("disk", tmp_path, config)
    new.timeout = SECONDS
    new.secret("ssh.private_key", machines.key)
    yield new
    new.forget()


def id_on_the_disk(host: PlainHost, machines: Machines) -> int:
    """The ID of m3, which must be healthy, with its data on the disk."""
    assert sorted(voters(machines)) == ["m1", "m2", "m3"]
    assert host.run(f"findmnt -n -o SOURCE --target {DATA}/member/wal") == f"{DISK}\n"
    return next(member["ID"] for member in listed(machines) if member["name"] == "m3")


def move_a_running_member(stack: Stack, host: PlainHost) -> None:
    stack.operation("status")
    with writing(stack, rate=1):
        host.run(FORMAT)
        assert "Directory not empty" in host.attempt(MOUNT).stderr
        host.run(STOP, MOUNT)
        assert host.attempt(f"ulimit -f 1024\n{COPY}").returncode != 0
        assert host.attempt("/opt/etcd/current/settings/guard").returncode == 1
        assert host.attempt(DELETE).returncode != 0
        host.run(COPY)
    for repeated in (FORMAT, STOP, MOUNT, COPY):
        assert host.attempt(repeated).returncode != 0
    stack.operation("reboot", "m3")
    host.run(DELETE)


def boot_without_the_disk(stack: Stack, host: PlainHost) -> None:
    host.boot_without_disk()
    assert f"{DATA} is not mounted" in one_line(stack.attempt_operation("status").stdout)
    assert f"{DATA} cannot be mounted" in stack.failed_up()
    assert host.run(f"ls -A {DATA}") == ""


def put_the_data_on_the_root_disk(host: PlainHost) -> None:
    host.run(
        f"systemctl stop etcd && cp -a {DATA} /root/data && {LOSE_DISK} && mv -T /root/data {DATA} && "
        "sed -i /etcd/d /etc/fstab && systemctl daemon-reload && systemctl start etcd"
    )


def test_the_page_gives_a_disk_to_a_new_and_a_running_member(stack: Stack, host: PlainHost, machines: Machines) -> None:
    host.boot_without_disk()
    host.attach_disk()
    host.run(FORMAT, MOUNT)
    stack.up()
    first_id = id_on_the_disk(host, machines)

    put_the_data_on_the_root_disk(host)
    move_a_running_member(stack, host)
    assert id_on_the_disk(host, machines) == first_id

    boot_without_the_disk(stack, host)
    host.attach_disk()
    stack.up()
    assert id_on_the_disk(host, machines) == first_id

    host.run(LOSE_DISK, FORMAT, MOUNT)
    stack.up()
    assert id_on_the_disk(host, machines) != first_id

    stack.pulumi("destroy", "--yes", "--skip-preview")
    host.run(f"mountpoint {DATA} && findmnt --fstab {DATA} && ls {DATA}/left-*/wal")
