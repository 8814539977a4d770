"""`lab/run`: runs commands in the namespaces of the lab, with the environment of the stack."""

import os
import re
import signal
import subprocess
import time
from pathlib import Path

import pytest

from tests.lab.conftest import PROJECT, Checkout


def test_a_command_runs_in_the_current_directory_and_its_exit_code_is_returned(running: Checkout) -> None:
    assert running.lab("run", "pwd").strip() == str(running.path)
    assert running.attempt("run", "sh", "-c", "exit 7") == (7, "")


def test_a_container_without_privileges_is_reported_as_such() -> None:
    without = ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin"]
    done = subprocess.run([*without, PROJECT / "lab/run", "true"], capture_output=True, text=True)
    assert done.returncode == 1
    assert "this machine is a container that may not create namespaces and mounts" in done.stderr


def test_a_signal_reaches_the_command(running: Checkout) -> None:
    command = running.start("run", "sh", "-c", "trap 'exit 9' TERM; echo ready; while :; do sleep 0.05; done")
    assert command.stdout is not None
    assert command.stdout.readline() == "ready\n"
    command.send_signal(signal.SIGTERM)
    assert command.wait(timeout=10) == 9
    command.stdout.close()


def test_the_lab_has_no_network_interfaces_of_the_machine(running: Checkout) -> None:
    addresses = running.lab("run", "ip", "-brief", "-4", "address")
    assert [line.split()[0] for line in addresses.splitlines()] == ["lo", "br0"]
    assert "10.77.0.1/24" in addresses


def test_the_lab_has_its_own_libvirt(running: Checkout) -> None:
    assert running.lab("run", "virsh", "net-list", "--name").split() == ["etcd"]
    assert running.lab("run", "virsh", "pool-list", "--name").split() == ["default"]
    assert (running.path / ".lab/libvirt/run/libvirt-sock").is_socket()


def test_commands_get_the_environment_of_the_stack_and_the_passphrase_only_as_a_file(running: Checkout) -> None:
    environment = dict(line.split("=", 1) for line in running.lab("run", "env").splitlines() if "=" in line)
    state = running.path / ".lab"
    assert environment["PULUMI_STACK"] == os.environ.get("STACK", "dev")
    assert environment["PULUMI_BACKEND_URL"] == f"file://{state}/state?metadata=skip"
    assert environment["PULUMI_HOME"] == f"{state}/pulumi"
    assert environment["PATH"].startswith(f"{running.path}/toolchain/bin:{running.path}/.venv/bin:")
    assert "SSH_AUTH_SOCK" not in environment
    passphrase = Path(environment["PULUMI_CONFIG_PASSPHRASE_FILE"])
    assert passphrase.stat().st_mode & 0o777 == 0o600
    assert passphrase.read_text().strip() not in "".join(environment.values())


def test_commands_get_no_proxy_because_the_lab_cannot_reach_one(running: Checkout, monkeypatch) -> None:
    for name in ("https_proxy", "HTTPS_PROXY", "http_proxy"):
        monkeypatch.setenv(name, "http://127.0.0.1:9")
    assert "127.0.0.1:9" not in running.lab("run", "env")


def test_the_copy_of_a_configuration_file_gets_the_accelerator_and_keeps_its_salt(running: Checkout) -> None:
    asked = running.path / "Pulumi.dev.yaml"
    copy = running.path / ".lab/Pulumi.dev.yaml"
    asked.write_text("config:\n  etcd-cluster:hypervisors:\n    lab:\n      accelerator: kvm\n")
    running.lab("run", "true")
    assert "accelerator: qemu" in copy.read_text()
    with copy.open("a") as file:
        file.write("encryptionsalt: v1:abc\n")
    later = time.time() + 5
    asked.write_text(asked.read_text() + "  etcd-cluster:name: changed\n")
    os.utime(asked, (later, later))
    running.lab("run", "true")
    assert copy.read_text().splitlines()[-2:] == ["  etcd-cluster:name: changed", "encryptionsalt: v1:abc"]
    assert "salt" not in asked.read_text()


def test_a_vm_that_reads_its_time_from_the_processor_gets_its_frequency(
    running: Checkout, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("STACK", "clock")
    (running.path / "Pulumi.clock.yaml").write_text("cmdline: rw clocksource=tsc no5lvl\n")
    running.lab("run", "true")
    copy = (running.path / ".lab/Pulumi.clock.yaml").read_text()
    assert re.fullmatch(r"cmdline: rw clocksource=tsc tsc_early_khz=\d{6,7} no5lvl\n", copy)
