"""Clients that cannot connect because of a certificate."""

import asyncio
import json
from dataclasses import dataclass
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.rejections import rejected_clients
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.rejections import OWN_TEST
from etcd_cluster.workflows.rotation import rejections
from tests.helpers.directory import Place
from tests.helpers.world import World, world

CLIENT, PEER = ("rejected connection on client endpoint", "rejected connection on peer endpoint")
EXPIRED = "tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time "
STRANGER = 'tls: failed to verify certificate: x509: certificate signed by unknown authority (possibly because of "x")'
LOGGED = (  # by etcd 3.6.16; etcd 3.5 has the same words for both ports
    (CLIENT, "192.0.2.7:1", f"{EXPIRED}2026-12-22T23:37:44Z is after 2026-12-21T23:37:44Z"),
    (CLIENT, "192.0.2.7:2", f"{EXPIRED}2026-12-22T23:37:45Z is after 2026-12-21T23:37:44Z"),
    (CLIENT, "[2001:db8::8]:3", "remote error: tls: bad certificate"),
    ("rejected connection", "192.0.2.9:4", STRANGER),
    (CLIENT, "192.0.2.10:5", "tls: client didn't provide a certificate"),
    (CLIENT, "127.0.0.1:5", OWN_TEST),
    (PEER, "192.0.2.11:6", "remote error: tls: bad certificate"),
    ("slow request", "192.0.2.12:7", 'x509: "rejected connection"'),
)
JOURNAL = "".join(
    json.dumps({"level": "warn", "msg": message, "remote-addr": address, "error": error}, separators=(",", ":")) + "\n"
    for message, address, error in LOGGED
)
FOUND = {
    "192.0.2.7: certificate has expired or is not yet valid",
    "[2001:db8::8]: the client rejects the certificate of the member (bad certificate)",
    '192.0.2.9: certificate signed by unknown authority (possibly because of "x")',
}


def journal(place: Place, text: str) -> None:
    (place.bin / "journal").write_text(text)
    (place.bin / "journalctl").write_text('#!/bin/bash\ncat "${0%ctl}"\n')
    (place.bin / "journalctl").chmod(0o755)


def test_clients_with_a_wrong_certificate_are_found_but_not_probes_and_members(tmp_path: Path) -> None:
    place = Place(tmp_path)
    journal(place, JOURNAL)
    assert reported(place.run("rejected").stdout) == FOUND
    journal(place, "started\n")
    done = place.run("rejected")
    assert (done.returncode, done.stdout) == (0, "")


def test_a_busy_client_hides_no_other(tmp_path: Path) -> None:
    place = Place(tmp_path)
    busy = JOURNAL.splitlines(keepends=True)[0]
    journal(place, JOURNAL + "".join(busy.replace('.7:1"', f'.7:{port}"') for port in range(500)))
    output = place.run("rejected").stdout
    assert reported(output) == FOUND
    assert output.count("192.0.2.7:") == 1


def reported(output: str) -> set[str]:
    """The clients that `status` names if the script prints this."""
    before = world(1)
    place = Rejecting(wanted=before.wanted, machines=before.machines, output=output)
    return set(asyncio.run(rejected_clients(place.wanted.names, place.wanted, place))[0])


@dataclass
class Rejecting(World):
    """Its members reject clients."""

    output: str = "".join(JOURNAL.splitlines(keepends=True)[:4])

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:  # noqa: ARG002
        assert script.name == "rejected"
        return self.output


def test_a_run_warns_of_these_clients_before_it_changes_a_cluster(capsys: pytest.CaptureFixture[str]) -> None:
    before = world(3)
    place = Rejecting(wanted=before.wanted, machines=before.machines)
    asyncio.run(rejections.warn_of_rejections(place.wanted, place))
    assert capsys.readouterr().err == "", "a new cluster has no clients"
    asyncio.run(rejections.warn_of_rejections(copy_with(place.wanted, known_cluster="c1"), place))
    told = capsys.readouterr().err
    assert all(told.count(client) == 1 for client in FOUND)
