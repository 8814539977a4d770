"""Hosts that cannot run a member: the preflight reports all problems at once, and nothing is installed."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.findings import has_finding, rows
from tests.engine.helpers.stack import PROJECT, Stack

BREAKAGES = (Path(__file__).parents[1] / "helpers/breakages.sh").read_text()
BROKEN = ("m1", "m2", "m3", "m4")
LOST = "small packets arrive, but large ones are lost from m2 to m1: the network does not carry the MTU of 1500 bytes"
ROWS = (
    ("m1", "leftovers", "error", "another etcd runs: process"),
    ("m1", "leftovers", "error", "/etc/systemd/system/etcd.service"),
    ("m1", "data", "error", "that no member of this cluster created: member"),
    ("m1", "reach", "error", "m2 cannot connect to port 2379"),
    ("m1", "reach", "error", "its packets to the other members leave from"),
    ("m1", "reach", "error", LOST),
    ("m1", "system", "error", "/etc/hosts is read-only"),
    ("m1", "sandbox", "error", "etcd.service does not start: systemd cannot set up the mounts"),
    ("m2", "architecture", "error", "riscv64"),
    ("m2", "ports", "error", "peer port 2380 is used by python3"),
    ("m2", "disk", "error", "MiB free on /opt/etcd/data"),
    ("m2", "disk", "error", "8 MiB free for /opt/etcd/releases"),
    ("m2", "data", "error", "a tmpfs"),
    ("m2", "clock", "error", "ahead of the clock of m1"),
    ("m2", "release", "error", "the login shell prints 'Welcome to prod'"),
    ("m3", "release", "error", "offers no SFTP"),
    ("m3", "leftovers", "error", "etcd.service is masked"),
    ("m3", "clock", "error", "behind the clock of m2"),
    ("m3", "system", "error", "with systemd 238"),
    ("m3", "programs", "error", "nft, ss are not installed"),
    ("m3", "address", "error", "is not an address of this host"),
    ("m4", "ssh", "error", "the user plain cannot use sudo without a password"),
    ("m5", "ssh", "error", "the host is unreachable"),
)
TRACES = "find /opt/etcd /etc/systemd/system /run/systemd/transient ! -type d | sort; id etcd 2>&1; cat /etc/hosts"


def elsewhere(machines: Machines) -> str:
    """An address that is forwarded to m3, but is not an address of m3."""
    return f"{machines.machines[2]['address'].rpartition('.')[0]}.99"


def run(machines: Machines, machine: str, function: str) -> None:
    """Runs a function of breakages.sh on a machine."""
    machines.run(machine, f"M2={machines.machines[1]['address']}\n{BREAKAGES}\n{function}")


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Machines without a cluster. A NAT rule forwards another address to m3."""
    with made("prefl", 5) as those:
        chain = "type nat hook output priority -100;"
        rule = f"ip daddr {elsewhere(those)} dnat to {those.machines[2]['address']}"
        rules = f"add table ip elsewhere; add chain ip elsewhere out {{ {chain} }}; add rule ip elsewhere out {rule}"
        subprocess.run(["./lab/run", "nft", rules], cwd=PROJECT, check=True)
        yield those
        subprocess.run(["./lab/run", "nft", "delete table ip elsewhere"], cwd=PROJECT, check=True)


def break_all(machines: Machines) -> dict[str, object]:
    """Breaks every machine, and returns the configuration for the broken machines."""
    for machine in BROKEN:
        run(machines, machine, f"break_{machine}")
    lab("machines", "kill", "--set", machines.name, "m5")
    members = machines.config("test")["members"]
    members["m3"]["address"] = elsewhere(machines)
    members["m4"]["user"] = "plain"
    return {"members": members, "limits": {"connect": "3s"}}


def repair_all(machines: Machines) -> dict[str, object]:
    """Repairs every machine, and returns the configuration for the repaired machines."""
    for machine in BROKEN:
        run(machines, machine, f"mend_{machine}")
    lab("machines", "start", "--set", machines.name, "m5")
    members = machines.config("test")["members"]
    members["m4"]["user"] = "plain"
    return {"members": members}


def pids(machines: Machines) -> list[str]:
    return [machines.run(one["name"], "systemctl show etcd -p MainPID --value") for one in machines.machines]


@pytest.mark.soak
def test_up_reports_all_problems_at_once_and_works_on_the_repaired_hosts(machines: Machines, stack: Stack) -> None:
    stack.configure(break_all(machines))
    before = [machines.run(name, TRACES) for name in BROKEN]
    failed = stack.run("up", "--yes", "--skip-preview")
    assert failed.code != 0
    assert "Traceback" not in failed.text
    missing = [row for row in ROWS if not has_finding(failed.text, *row)]
    assert not missing, failed.text
    reasons = {row[3].partition(" leave from ")[0] for row in rows(failed.text) if row[1] == "reach"}
    assert reasons == {
        "its packets to the other members",
        "m2 cannot connect to port 2379: no answer within 10 s",
        LOST,
    }
    assert {row[2] for row in rows(failed.text)} == {"error"}
    assert {row[0] for row in rows(failed.text) if row[1] == "sandbox"} == {"m1"}
    # Nothing was installed on the hosts.
    assert "remote:C" not in failed.text
    assert [machines.run(name, TRACES) for name in BROKEN] == before
    stack.configure(repair_all(machines))
    stack.up()
    stack.pulumi("preview", "--expect-no-changes")
    private = [machines.run(name, "systemctl show etcd -p PrivateUsers --value") for name in ("m3", "m4")]
    assert private == ["yes\n", "no\n"]
    assert " m5\n# END etcd-cluster\n" in machines.run("m1", "mountpoint /etc/hosts && cat /etc/hosts")
    running = pids(machines)
    stack.set_key("preflight.skip[0]", "name")
    stack.up()
    assert pids(machines) == running
