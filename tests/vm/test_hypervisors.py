"""VMs on hypervisors that are reached with qemu+ssh, as in the example of docs/vms.md."""

import json
import os
import re
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.components.artifacts.artifacts import file_sha256
from tests.engine.conftest import lab, start_lab
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.stack import Stack
from tests.vm import fips
from tests.vm.dev import PROJECT, SECONDS, dev_configuration, etcdctl, health, resources, run_on

pytestmark = [pytest.mark.vm, pytest.mark.soak]

HYPERVISORS = PROJECT / ".lab/hypervisors"
PLACES = {"h1": 1, "h2": 1, "h3": 2}  # the third hypervisor is the successor of the second
# ssh does not read HOME, unlike the provider.
SSH = '#!/bin/sh\nexec {ssh} -F {home}/ssh_config "$@"\n'
SSH_CONFIG = "IdentityFile {home}/.ssh/id_ed25519\nUserKnownHostsFile {home}/.ssh/known_hosts\n"


def uri(number: int) -> str:
    return f"qemu+ssh://root@10.77.0.20{number}/system"


def host_keys(*numbers: int) -> str:
    return "".join((HYPERVISORS / f"{number}/known_hosts").read_text() for number in numbers)


def vms(number: int) -> dict[str, str]:
    """The UUIDs of the VMs of a hypervisor, by their members."""
    words = lab("run", "virsh", "--quiet", "--connect", uri(number), "list", "--all", "--name", "--uuid").split()
    return {name.split("-")[-2]: uuid for uuid, name in zip(words[::2], words[1::2], strict=True)}


def volumes() -> list[Path]:
    return list(HYPERVISORS.glob("*/libvirt/lib/images/*"))


def configuration(image: Path) -> dict:
    config = dev_configuration()
    members = {
        name: {
            "kind": "libvirt",
            "hypervisor": f"rack{rack}",
            "address": f"10.77.0.21{n}",
            "mac": f"52:54:00:77:0d:0{n}",
        }
        for n, (name, rack) in enumerate(PLACES.items(), 1)
    }
    return config | {
        "name": "racks",
        "hypervisors": {f"rack{n}": config["hypervisors"]["lab"] | {"uri": uri(n)} for n in (1, 2)},
        "image": config["image"] | {"source": str(image), "sha256": file_sha256(image)},
        "members": members,
    }


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """New hypervisors, and the home directory of an operator whose key opens them."""
    start_lab()
    lab("hypervisors", "down", "1", "2", "3")
    lab("hypervisors", "up", "1", "2")
    (tmp_path / ".ssh").mkdir()
    shutil.copy(HYPERVISORS / "id_ed25519", tmp_path / ".ssh")
    (tmp_path / "ssh").write_text(SSH.format(ssh=shutil.which("ssh"), home=tmp_path))
    (tmp_path / "ssh_config").write_text(SSH_CONFIG.format(home=tmp_path))
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    yield tmp_path
    lab("hypervisors", "down", "1", "2", "3")


@pytest.fixture
def stack(home: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Stack]:
    image = fips.create_image(home)
    made = Stack("racks", home, configuration(image))
    made.timeout = SECONDS
    for variable, value in made.environment().items():
        monkeypatch.setenv(variable, value)
    yield made
    made.forget()
    image.unlink()


def assert_complete() -> None:
    assert health() == [True, True, True]
    assert etcdctl("get kept --print-value-only").strip() == "always"


def refuse_bad_connections(stack: Stack, home: Path) -> None:
    known_hosts = home / ".ssh/known_hosts"
    known_hosts.write_text(host_keys(1))
    assert "the hypervisor rack2 (10.77.0.202) has an unknown SSH host key" in stack.failed_up()
    assert known_hosts.read_text() == host_keys(1)

    known_hosts.write_text(host_keys(1) + host_keys(1).replace("10.77.0.201", "10.77.0.202"))
    socket = HYPERVISORS / "1/libvirt/run/libvirt-sock"
    hidden = socket.rename(socket.with_name("hidden"))
    output = stack.failed_up()
    hidden.rename(socket)
    assert "rack1 (10.77.0.201) accepts the SSH connection, but libvirt does not answer" in output
    assert "rack2 (10.77.0.202) has another SSH host key" in output
    assert volumes() == []
    known_hosts.write_text(host_keys(1, 2))


def create(stack: Stack, home: Path) -> None:
    stack.up()
    etcdctl("put kept always")
    assert_complete()
    assert {member: number for number in (1, 2) for member in vms(number)} == PLACES
    assert f"pubkeyacceptedalgorithms {fips.SIGNATURES}\n" in run_on("h1", "sudo sshd -T")
    key = home / "operator"
    key.touch(0o600)
    key.write_text(stack.output("operator_key"))
    login = ["ssh", "-i", str(key), "-o", "StrictHostKeyChecking=accept-new", "etcd-admin@10.77.0.211"]
    assert "10.77.0.211/24" in lab("run", *login, "ip address show")
    stack.pulumi("preview", "--refresh", "--expect-no-changes")


def refuse_a_change_while_a_hypervisor_is_down(stack: Stack) -> None:
    recorded = resources()
    lab("hypervisors", "kill", "2")
    stack.set_key("members.h1.memory", "900MiB")
    assert "the hypervisor rack2 (10.77.0.202) is unreachable" in stack.failed_up()
    assert resources() == recorded
    assert etcdctl("put quorum yes").strip() == "OK"
    stack.pulumi("config", "rm", "--path", "etcd-cluster:members.h1.memory")


def refresh_of_the_manual() -> list[str]:
    [refresh] = re.findall(r"^pulumi (refresh .*)", (PROJECT / "docs/vms.md").read_text(), re.MULTILINE)
    return [*shlex.split(refresh), "--yes"]


def configure_a_successor_of_the_second_hypervisor(stack: Stack, home: Path) -> None:
    lab("hypervisors", "up", "3")
    (home / ".ssh/known_hosts").write_text(host_keys(1, 3))
    stack.set_key("hypervisors.rack2.uri", uri(3))


def replace_a_lost_hypervisor(stack: Stack, home: Path) -> None:
    before = vms(1)
    lab("hypervisors", "down", "2")
    configure_a_successor_of_the_second_hypervisor(stack, home)
    history = stack.output("healthy_since")
    stack.pulumi(*refresh_of_the_manual())
    assert stack.output("healthy_since") == history
    assert "an earlier release" not in stack.pulumi("up", "--yes")
    assert (vms(1), list(vms(3))) == (before, ["h3"])
    assert_complete()


def delete_nothing(stack: Stack, cause: str) -> None:
    """Except for the mark of `protect_data`, which Pulumi deletes first."""
    recorded = {urn for urn in resources() if not urn.endswith("protect_data")}
    failed = stack.run("destroy", "--yes", "--skip-preview")
    assert failed.code != 0
    assert cause in failed.text, failed.text
    assert recorded <= set(resources())


def test_destroy_deletes_nothing_while_a_hypervisor_is_down(stack: Stack, home: Path) -> None:
    """Pulumi 3.278 itself waits for each provider first. So our own check shows only if virsh alone fails."""
    (home / ".ssh/known_hosts").write_text(host_keys(1, 2))
    stack.pulumi("config", "rm", "--path", "etcd-cluster:members.h1")
    stack.pulumi("config", "rm", "--path", "etcd-cluster:members.h2")
    stack.up()
    lab("hypervisors", "kill", "2")
    delete_nothing(stack, "10.77.0.202")
    lab("hypervisors", "up", "2")
    (home / "ssh_config").write_text(f"UserKnownHostsFile /dev/null\n{SSH_CONFIG.format(home=home)}")
    delete_nothing(stack, "the hypervisor rack2 (10.77.0.202) has an unknown SSH host key")
    (home / "ssh_config").write_text(SSH_CONFIG.format(home=home))
    stack.pulumi("destroy", "--yes", "--skip-preview")
    assert (vms(2), volumes()) == ({}, [])


def test_a_cluster_is_created_changed_and_destroyed_over_ssh(stack: Stack, home: Path) -> None:
    refuse_bad_connections(stack, home)
    create(stack, home)
    refuse_a_change_while_a_hypervisor_is_down(stack)
    replace_a_lost_hypervisor(stack, home)
    stack.pulumi("destroy", "--yes", "--skip-preview")
    assert (vms(1), vms(3), volumes()) == ({}, {}, [])


def virsh_on(number: int, *arguments: str) -> str:
    return lab("run", "virsh", "--quiet", "--connect", uri(number), *arguments)


def create_no_second_vm_while_the_first_one_runs(stack: Stack, home: Path) -> None:
    """Only libvirt is lost on the second hypervisor."""
    (HYPERVISORS / "2/libvirt/run/libvirt-sock").unlink()
    configure_a_successor_of_the_second_hypervisor(stack, home)
    recorded = resources()

    for refused in (stack.run(*refresh_of_the_manual()).text, stack.failed_up()):
        assert "the machine of h3 still answers" in refused
    assert (vms(3), resources()) == ({}, recorded)
    assert_complete()

    [power_off] = re.findall(r"^ +(systemctl .*)", refused, re.MULTILINE)[:1]
    run_on("h3", f"sudo systemd-run --on-active=1 sh -c {shlex.quote(power_off)}")
    try_ssh_port = "timeout 5 bash -c ': </dev/tcp/10.77.0.213/22' || echo closed"
    wait_until("h3 is off", lambda: "closed" in lab("run", "sh", "-c", try_ssh_port))
    stack.pulumi(*refresh_of_the_manual())
    stack.up()
    assert list(vms(3)) == ["h3"]
    assert_complete()


def replace_a_majority_that_is_shut_off(stack: Stack) -> None:
    before = vms(1)
    for uuid in before.values():
        virsh_on(1, "destroy", uuid)
    status = json.loads(stack.attempt_operation("status", "--json").stdout)
    assert [member["vote"] for member in status["members"]][:2] == ["down", "down"]
    stack.set_key("hypervisors.rack1.nameservers[0]", "10.77.0.1")  # like a new bridge, it replaces the domains

    assert "If it cannot run without this change, add `domain` to preflight.skip" in stack.failed_up()
    stack.set_key("preflight.skip[1]", "domain")
    stack.pulumi("up", "--yes")

    assert set(vms(1).values()).isdisjoint(before.values())
    assert_complete()
    stack.pulumi("config", "rm", "--path", "etcd-cluster:preflight.skip[1]")


def create_with_a_key(stack: Stack, home: Path) -> None:
    (home / ".ssh/known_hosts").write_text(host_keys(1, 2))
    stack.up()
    etcdctl("put kept always")


def test_vms_are_replaced_only_when_their_members_do_not_vote_or_can_be_spared(stack: Stack, home: Path) -> None:
    create_with_a_key(stack, home)
    create_no_second_vm_while_the_first_one_runs(stack, home)
    replace_a_majority_that_is_shut_off(stack)


def test_a_vm_is_reached_with_its_previous_user_until_it_is_rebuilt(stack: Stack, home: Path) -> None:
    create_with_a_key(stack, home)
    stack.set_key("machine.user", "operator2")
    stack.set_key("machine.root_disk", "9GiB")

    assert "rejects the SSH user" not in stack.pulumi("up", "--yes")

    assert_complete()
    stack.operation("status")
    stack.pulumi("preview", "--expect-no-changes")


def test_a_lost_vm_is_replaced_first_so_that_the_others_can_be_rebuilt(stack: Stack, home: Path) -> None:
    create_with_a_key(stack, home)
    before = vms(1)
    lab("hypervisors", "down", "2")
    configure_a_successor_of_the_second_hypervisor(stack, home)
    stack.set_key("machine.root_disk", "9GiB")
    stack.pulumi(*refresh_of_the_manual())

    output = stack.pulumi("up", "--yes")

    assert list(dict.fromkeys(re.findall(r"(h\d)-lifecycle-guard updated", output))) == ["h3", "h1", "h2"]
    assert set(vms(1).values()).isdisjoint(before.values())
    assert_complete()
    stack.pulumi("preview", "--expect-no-changes")
    stack.pulumi("destroy", "--yes", "--skip-preview")
    assert (vms(1), vms(3), volumes()) == ({}, {}, [])
