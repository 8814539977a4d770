"""Configures the members of a cluster on container machines, and reads their state."""

import json
import re
import time
from collections.abc import Callable
from dataclasses import replace
from itertools import groupby
from typing import Any

import yaml
from cryptography import x509

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.stack import PROJECT, Stack

EXAMPLES = PROJECT / "examples" / "members"
FILES = "--cacert /opt/etcd/ssl/client-ca.crt --cert /opt/etcd/ssl/tools.crt --key /opt/etcd/ssl/tools.key"
ETCDCTL = f"/opt/etcd/current/bin/etcdctl {FILES} --endpoints https://127.0.0.1:2379 -w json"
HOST_STEPS = ("update the firewall ", "archive the data ", "remove the former ")
PLAN_LINES = re.compile(r"^    plan: (.+\n(?: {10}\S.*\n)*)", re.MULTILINE)  # under Diagnostics
STEP = re.compile(r"\d+\.\ds  ((?:add|promote|remove|start|wait until) m.+)")


def fresh(machines: Machines) -> Machines:
    """The same machines with their current host keys."""
    return replace(machines, machines=tuple(json.loads(lab("machines", "list", "--set", machines.name))))


def example(name: str) -> dict[str, dict[str, Any]]:
    """The members in a file of examples/members."""
    written = yaml.safe_load((EXAMPLES / f"{name}.yaml").read_text())
    members: dict[str, dict[str, Any]] = written["config"]["etcd-cluster:members"]
    return members


def set_members(stack: Stack, machines: Machines, members: dict[str, dict[str, Any]]) -> None:
    """Replaces the members in the configuration. Each member is on the machine with the same name."""
    whole = yaml.safe_load(stack.file.read_text())
    there = machines.config("test")["members"]
    whole["config"]["etcd-cluster:members"] = {name: member | there[name] for name, member in members.items()}
    stack.file.write_text(yaml.safe_dump(whole))


def named(*names: str) -> dict[str, dict[str, Any]]:
    """Members with these names and no other settings."""
    return {name: {} for name in names}


def only(machines: Machines, machine: str, **change: Any) -> dict[str, Any]:
    """The configuration of a single member on this machine."""
    return {"members": {machine: machines.config("test")["members"][machine] | change}}


def etcdctl(machines: Machines, machine: str, arguments: str) -> Any:
    """The parsed JSON output of etcdctl on this machine."""
    return json.loads(machines.run(machine, f"{ETCDCTL} {arguments}"))


def listed(machines: Machines, machine: str = "m1") -> list[dict[str, Any]]:
    """The member list that this member reports."""
    members: list[dict[str, Any]] = etcdctl(machines, machine, "member list")["members"]
    return members


def ids(machines: Machines) -> dict[str, int]:
    """The ID of each member in the member list, found by the address in its peer URL."""
    names = {machine["address"]: machine["name"] for machine in machines.machines}
    return {names[one["peerURLs"][0][8:].rpartition(":")[0]]: one["ID"] for one in listed(machines)}


def voters(machines: Machines, machine: str = "m1") -> list[str]:
    """The names of all members that this member reports. Each of them must be a healthy voter."""
    members = listed(machines, machine)
    assert not any(member.get("isLearner") for member in members)
    assert all(one["health"] for one in etcdctl(machines, machine, "endpoint health --cluster"))
    return sorted(member["name"] for member in members)


def leader(machines: Machines) -> str:
    """The name of the leader, as m1 reports it."""
    [endpoint] = etcdctl(machines, "m1", "endpoint status")
    names: dict[int, str] = {member["ID"]: member["name"] for member in listed(machines)}
    return names[endpoint["Status"]["leader"]]


def processes(machines: Machines, *names: str) -> dict[str, str]:
    """The process ID of etcd on each machine."""
    return {name: machines.run(name, "systemctl show etcd -p MainPID --value") for name in names}


def serials(machines: Machines, *names: str) -> dict[str, list[int]]:
    """The serial numbers of the certificates on each machine."""
    read = "cat /opt/etcd/ssl/server.crt /opt/etcd/ssl/peer.crt /opt/etcd/ssl/tools.crt"
    texts = {name: machines.run(name, read).encode() for name in names}
    return {name: [one.serial_number for one in x509.load_pem_x509_certificates(text)] for name, text in texts.items()}


def wait_until(what: str, holds: Callable[[], bool], seconds: float = 120) -> None:
    """Waits until the condition holds. `what` names the condition."""
    end = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < end, f"{what}: not within {seconds:.0f} s"
        time.sleep(0.3)


def plan(output: str) -> str:
    """The plan of `pulumi preview` or `pulumi up` in one line, without the reasons that only a preview knows."""
    output = re.sub(r" \((because of|its rules or) [^)]*\)", "", output)
    if found := PLAN_LINES.search(output):
        first, *others = (line.strip() for line in found[1].splitlines())
        return first + "".join(f"{',' if line.startswith('then ') else ';'} {line}" for line in others)
    return next(line.partition("plan: ")[2].strip() for line in output.splitlines() if "plan: " in line)


def planned_steps(stack: Stack) -> list[str]:
    """The steps of the plan in `pulumi preview`, without steps that change only hosts and no member."""
    for _ in range(5):  # on a busy machine, hosts may not answer within the time limit of a preview
        output = stack.pulumi("preview")
        if "plan: " in output:
            return [step for step in plan(output).split(", then ") if not step.startswith(HOST_STEPS)]
    raise AssertionError(output)


def finished_steps(up: str) -> list[str]:
    """The steps in the output of `pulumi up`, sorted by member. New members join as soon as they are ready."""
    steps = list(dict.fromkeys(STEP.findall(up)))  # Pulumi repeats the last line of a command at its end
    turns = [name for name, _ in groupby(steps, _member)]
    assert len(turns) == len(set(turns)), f"members did not change one at a time: {steps}"
    return sorted(steps, key=_member)


def _member(step: str) -> str:
    return step.replace("wait until", "wait").split()[1]
