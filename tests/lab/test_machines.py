"""Container machines: hosts with SSH that boot in 1.5 seconds."""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.lab.conftest import Checkout


@pytest.fixture(scope="module")
def machines(running: Checkout) -> Iterator[list[dict[str, Any]]]:
    """The list of two machines in the default set."""
    described: list[dict[str, Any]] = json.loads(running.lab("machines", "up", "2"))
    yield described
    running.lab("machines", "down")


def test_machines_have_fixed_addresses_and_are_listed_in_a_file(
    running: Checkout, machines: list[dict[str, Any]]
) -> None:
    assert [(one["name"], one["address"], one["port"], one["user"]) for one in machines] == [
        ("m1", "10.77.0.21", 22, "root"),
        ("m2", "10.77.0.22", 22, "root"),
    ]
    assert json.loads((running.path / ".lab/machines/machines.json").read_text()) == machines


def test_each_machine_is_booted_and_has_its_own_identity(running: Checkout, machines: list[dict[str, Any]]) -> None:
    identities = {running.lab("machines", "exec", one["name"], "cat /etc/machine-id") for one in machines}
    assert len(identities) == 2
    assert len({one["host_key"] for one in machines}) == 2
    assert running.lab("machines", "exec", "m1", "systemctl is-system-running --wait").strip() == "running"


def test_a_machine_has_the_host_key_of_the_list(running: Checkout, machines: list[dict[str, Any]]) -> None:
    known = running.path / "known_hosts"
    key = running.path / ".lab/machines/id_ed25519"
    ssh = ["ssh", "-F", "none", "-i", str(key), "-o", f"UserKnownHostsFile={known}", "-o", "StrictHostKeyChecking=yes"]
    known.write_text(f"10.77.0.21 {machines[0]['host_key']}\n")
    assert running.lab("run", *ssh, "admin@10.77.0.21", "sudo", "hostname").strip() == "m1"
    known.write_text(f"10.77.0.21 {machines[1]['host_key']}\n")
    code, said = running.attempt("run", *ssh, "root@10.77.0.21", "true")
    assert code == 255
    assert "REMOTE HOST IDENTIFICATION HAS CHANGED" in said


def test_a_power_cut_keeps_written_files_and_a_wipe_deletes_them(
    running: Checkout, machines: list[dict[str, Any]]
) -> None:
    running.lab("machines", "exec", "m2", "echo kept > /opt/kept && sync")
    running.lab("machines", "kill", "m2")
    assert running.attempt("machines", "exec", "m2", "true")[0] == 255
    running.lab("machines", "start", "m2")
    assert running.lab("machines", "exec", "m2", "cat /opt/kept").strip() == "kept"
    assert running.lab("machines", "console", "m2", "file=/opt/kept; cat $file").strip() == "kept"
    running.lab("machines", "wipe", "m2", "--new-host-key")
    assert running.attempt("machines", "exec", "m2", "test -e /opt/kept")[0] == 1
    assert json.loads(running.lab("machines", "list"))[1]["host_key"] != machines[1]["host_key"]


@pytest.mark.usefixtures("machines")
def test_a_machine_stays_reachable_while_other_machines_come_and_go(running: Checkout) -> None:
    running.lab("machines", "exec", "m1", "true")
    running.lab("run", "ip", "link", "add", "lowest", "address", "02:00:00:00:00:01", "master", "br0", "type", "veth")
    remembered = running.lab("machines", "exec", "m1", "ip neighbour show 10.77.0.1").split()[4]
    running.lab("run", "ip", "link", "delete", "lowest")
    assert remembered in running.lab("run", "ip", "link", "show", "br0")
    running.lab("machines", "exec", "m1", "true")


def test_each_set_of_machines_has_its_own_network(running: Checkout, machines: list[dict[str, Any]]) -> None:
    others = [json.loads(running.lab("machines", "up", "1", "--set", name)) for name in ("other", "third")]
    assert [one["address"] for other in others for one in other] == ["10.77.1.21", "10.77.2.21"]
    for name in ("other", "third"):
        running.lab("machines", "down", "--set", name)
    assert json.loads(running.lab("machines", "list"))[0] == machines[0]


def test_the_error_for_an_unknown_machine_lists_all_machines_of_the_set(
    running: Checkout, machines: list[dict[str, Any]]
) -> None:
    code, said = running.attempt("machines", "kill", "m9")
    assert code == 1
    assert said == (
        f"lab/machines: there is no machine 'm9' in the set 'hosts'. Machines of this set: {machines[0]['name']} m2\n"
    )
