"""The search for clients that still need the former authority, before all members drop it."""

import asyncio
import json
import os
import signal
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from cryptography import x509

from etcd_cluster.operations.apply.reconcile import converge
from etcd_cluster.operations.commands.former_clients import with_former_clients
from etcd_cluster.operations.errors import NotHealthyError, RefusalError, StoppedError, UnreachableError
from etcd_cluster.operations.state.authorities import Renewal
from tests.forged import stranger
from tests.operations.directory import Place
from tests.operations.machines import Machine
from tests.operations.targets import revision
from tests.operations.world import KilledError, World, world

LINE = '{{"remote-addr": "{}:1", "error": "tls: x509: certificate {}"}}\n'
ALWAYS, FORMER = "192.0.2.7", "192.0.2.8"


@dataclass
class Trusting(World):
    """Its members refuse ALWAYS, and without the former authority also `former`, 20 s after their start."""

    former: list[str] = field(default_factory=list)
    without: list[str] = field(default_factory=list)  # members that ran without the former authority
    unread: int = 0  # how often the journal cannot be read after that

    def _drop_former(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert machine.current == revision().id, "the member had other changes"
        self.without.append(name)
        self._switch_revision(name, machine, values | {"RESTARTED": "yes"})

    def _rejected(self, name: str, machine: Machine, values: dict[str, str]) -> str:
        assert values, "the journal of the former process is read"
        if self.without and self.unread:
            self.unread -= 1
            raise UnreachableError(name, "the connection broke")
        ran = machine.stored[machine.running]["CREDENTIALS"] if machine.running else ""
        late = ran.endswith("-new") and self.now > machine.since + 20
        refused = [LINE.format(client, "signed by unknown authority") for client in (self.former if late else ())]
        return LINE.format(ALWAYS, "has expired") + "".join(refused)


def checked(place: Trusting) -> dict[str, object]:
    """The result of a rollout in the phase `check`."""
    place.held.clear()
    place.wanted = place.wanted.model_copy(update={"renewal": Renewal(generation=2, phase="check", quiet=60)})

    async def rollout() -> str:
        return await with_former_clients(await converge(place.wanted, place), place.wanted, place)

    result: dict[str, object] = json.loads(asyncio.run(rollout()))
    return result


def cluster(*former: str) -> Trusting:
    new = world(3)
    place = Trusting(wanted=new.wanted, machines=new.machines, former=list(former))
    asyncio.run(converge(place.wanted, place))
    return place


def as_before(place: Trusting) -> bool:
    return all(one.running == one.current == one.last_good == revision().id for one in place.machines.values())


@pytest.mark.parametrize("former", [[], [FORMER, "192.0.2.9"], [ALWAYS]])
def test_one_follower_runs_without_the_former_authority_and_names_the_clients_that_it_refuses(
    former: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    place = cluster(*former)
    leader = place.leader()
    found = checked(place)["refused"]
    assert found == [f"{client}: certificate signed by unknown authority" for client in former]
    assert ("clients that do not know all members" in capsys.readouterr().err) == (not former)
    assert len(place.without) == 1
    assert place.without != [leader]
    assert as_before(place)


def test_the_next_run_brings_the_member_back_after_a_killed_one() -> None:
    for cut in range(1, 20):
        place = cluster(FORMER)
        place.cut = 2 * place.changes + cut
        try:
            checked(place)
        except KilledError:
            place.cut = None
            assert checked(place)["refused"]
        else:
            break
        assert as_before(place)
    assert cut > 4, "no run was killed in the middle of the search"


def test_a_member_that_is_not_healthy_without_the_former_authority_gets_it_back() -> None:
    place = cluster()
    place.expired = {f"{revision().credentials}-new"}
    with pytest.raises(NotHealthyError):
        checked(place)
    assert as_before(place)


def test_the_search_goes_on_after_a_broken_connection() -> None:
    place = cluster(FORMER)
    place.unread = 2
    assert checked(place)["refused"] == [f"{FORMER}: certificate signed by unknown authority"]
    assert as_before(place)


def test_a_member_whose_journal_cannot_be_read_gets_the_former_authority_back() -> None:
    place = cluster()
    place.unread = 1000
    with pytest.raises(UnreachableError):
        checked(place)
    assert as_before(place)


@pytest.mark.parametrize("change", [{"reachable": False}, {"wanted": False, "running": None}])
def test_a_member_that_cannot_refuse_clients_does_not_end_the_search(
    change: dict[str, object], monkeypatch: pytest.MonkeyPatch
) -> None:
    place, sleep = cluster(), World.sleep

    async def broken(self: World, seconds: float) -> None:
        if place.without and place.now > began + 30 and not place.without[1:]:
            place.without.append("broken")
            for name, value in change.items():
                setattr(place.machines[place.without[0]], name, value)
        await sleep(self, seconds)

    began = place.now
    monkeypatch.setattr(World, "sleep", broken)
    with pytest.raises((RefusalError, NotHealthyError)):
        checked(place)
    assert place.without[1:] == ["broken"]


def test_an_interrupt_ends_the_search_and_the_member_gets_the_former_authority_back(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    place, sleep = cluster(), World.sleep

    async def signalled(self: World, seconds: float) -> None:
        if place.without and len(place.done) == known + 5:
            os.kill(os.getpid(), signal.SIGINT)
            await asyncio.sleep(0.05)
        await sleep(self, seconds)

    known = len(place.done)
    monkeypatch.setattr(World, "sleep", signalled)
    with pytest.raises(StoppedError, match="between two steps"):
        checked(place)
    assert len(place.without) == 1
    assert as_before(place)


def test_the_copy_of_the_credentials_has_only_the_new_authority_and_no_chain(tmp_path: Path) -> None:
    place = Place(tmp_path)
    old, new, leaf = (stranger().certificate for _ in range(3))
    files = {"peer-ca.crt": old + new, "client-ca.crt": old + new, "server.crt": leaf + new, "server.key": "key\n"}
    for name, text in files.items():
        place.upload(f"credentials/c/{name}", text)
    place.settings("s")
    place.bootstrap("one", "s")
    made = {"REVISION": "two", "SETTINGS": "s", "CREDENTIALS": "c-new", "RELEASE": "1", "RESTART": "r-new"}
    for _ in range(2):
        assert place.run("drop_former", "revision", FORMER="c", **made).stderr == ""
    copy = place.root / "current/ssl"
    assert (copy / "peer-ca.crt").read_text() == (copy / "client-ca.crt").read_text() == new
    assert (copy / "server.crt").read_text() == leaf
    assert (copy / "server.key").read_text() == "key\n"
    assert len(x509.load_pem_x509_certificates((place.root / "credentials/c/peer-ca.crt").read_bytes())) == 2
