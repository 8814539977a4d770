"""A host on which the script cannot do its work gets the cause, and is not called unreachable."""

import asyncio
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.firewall import Networks, firewall_table
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.gather import gather_facts
from etcd_cluster.ssh.script import Script
from tests.helpers.host_facts import PRINTED, wanted
from tests.helpers.minimal_host import path_without

SILENCE = "no answer within 40 s"


@dataclass
class Host:
    name: str
    script: Script
    dies_at: str = ""
    silent_at: str = ""
    path: str = ""  # with it, the facts are from the real script
    is_dead: bool = False
    round_trip: str | None = None  # with it, the other hosts are reachable
    table: str = ""  # our firewall table, if it is loaded

    async def ask(self, question: str, _: float) -> str:
        if self.is_dead or question.split(maxsplit=1)[0] == self.dies_at:
            reason, self.is_dead = "" if self.is_dead else "no memory", True
            raise ScriptError(self.name, "preflight", 1, reason)
        request, *arguments = question.split()
        if request == self.silent_at:
            raise UnreachableError(self.name, SILENCE)
        if request == "listen":
            return " ".join(arguments)
        if request == "reach" and self.round_trip is not None:
            return "".join(f"{target} yes\n" for target in arguments)
        if request == "lost_packets" and self.round_trip:
            return "".join(f"round_trip {target} {self.round_trip}\n" for target in arguments)
        return self.facts() if question == "facts" else ""

    def facts(self) -> str:
        if not self.path:
            table = "".join(f"table {line.strip()}\n" for line in self.table.splitlines())
            return PRINTED.format(name=self.name, address=f"192.0.2.{self.name[1:]}") + table
        text = f"{self.script.text}facts\n"
        return subprocess.check_output(["bash", "-s"], input=text, text=True, env={"PATH": self.path})

    async def end(self) -> None:
        pass


def findings(url: str = "", **first: str):
    class Hosts:
        async def open_session(self, name: str, script: Script) -> Host:
            return Host(name, script, **(first if name == "m1" else {}))

    desired = copy_with(wanted(), preflight=copy_with(wanted().preflight, url=url))
    gathered = asyncio.run(gather_facts(desired, Hosts()))
    return [one for one in all_findings(desired, gathered) if one.level != "ok"]


@pytest.mark.parametrize("question", ["facts", "clock", "listen"])
def test_a_script_that_dies_is_an_error_of_its_host(question: str) -> None:
    [found] = findings(dies_at=question)
    assert (found.host, found.level, found.found) == (
        "m1",
        "error",
        "the script 'preflight' failed (exit code 1): no memory",
    )
    assert "log in" not in found.fix


REQUESTS = {  # in the order in which they are sent
    "listen": ("reach", "connections from the other members"),
    "reach": ("reach", "connections to the other members"),
    "lost_packets": ("reach", "large packets to the other members"),
    "download": ("release", "downloads of the release"),
    "try_sandboxes": ("sandbox", "the sandboxes"),
}


@pytest.mark.parametrize("question", REQUESTS)
def test_a_request_without_an_answer_is_a_warning_and_so_is_each_later_one(question: str) -> None:
    """After a timeout, an answer can belong to an earlier request."""
    found = findings(url="https://example.org/etcd.tar.gz", silent_at=question)
    unchecked = list(REQUESTS.values())[list(REQUESTS).index(question) :]
    assert [(one.host, one.level, one.check, one.found) for one in found] == [
        ("m1", "warning", check, f"{subject} were not checked: {SILENCE}") for check, subject in unchecked
    ]
    assert all("SSH connection" in one.fix for one in found)


def test_hosts_that_answer_each_request_get_no_warning() -> None:
    assert not findings(url="https://example.org/etcd.tar.gz")


def test_programs_that_the_preflight_needs_itself_are_named_with_the_others(tmp_path: Path) -> None:
    [found] = findings(path=path_without(tmp_path / "bin", "awk", "sed", "cmp", "nft", "systemctl"))
    assert (found.check, found.level) == ("programs", "error")
    assert {"awk", "cmp", "nft", "sed"} <= set(found.found.replace(",", "").split())


def test_a_round_trip_is_short_too_long_or_not_checked() -> None:
    assert findings(round_trip="0.04") == []
    assert ["takes 131 ms" in one.found for one in findings(round_trip="130.4")] == [True] * 3
    [unmeasured] = findings(round_trip="")
    assert "round-trip times to the other members were not checked" in unmeasured.found


@pytest.mark.parametrize(
    ("allowed", "closed", "tried"),
    [
        (("m1", "m2", "m3"), False, {("m2", 2379), ("m2", 2380), ("m3", 2379), ("m3", 2380)}),
        (("m1", "m2"), False, {("m2", 2379), ("m2", 2380)}),
        (("m1", "m2", "m3"), True, {("m2", 2380), ("m3", 2380)}),
    ],
    ids=["all are members", "m3 has not joined", "during a restore"],
)
def test_a_port_that_our_own_firewall_closes_is_not_tried(allowed, closed, tried) -> None:
    table = firewall_table(map(wanted().member, allowed), Networks(closed=closed))

    class Hosts:
        async def open_session(self, name: str, script: Script) -> Host:
            return Host(name, script, round_trip="0.1", table=table if name == "m1" else "")

    reaches = asyncio.run(gather_facts(wanted(), Hosts())).reaches
    assert {(reach.source, reach.port) for reach in reaches if reach.target == "m1"} == tried
