"""The search for clients that still need the previous authority, before all members drop it."""

import asyncio
import json
import os
import signal
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509

from etcd_cluster.advice.errors import NotHealthyError, RefusalError, StoppedError, UnreachableError
from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.pki.company_chain import LASTING
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.rejections import OWN_TEST
from etcd_cluster.workflows.rotation.previous_clients import with_previous_clients
from tests.helpers.desired_states import file_set
from tests.helpers.directory import Place
from tests.helpers.forged import stranger
from tests.helpers.machines import Machine
from tests.helpers.world import KilledError, World, world

UNKNOWN = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
NONE, DISTRUST = "tls: client didn't provide a certificate", "remote error: tls: bad certificate"
ALL = ("m1", "m2", "m3")  # m1 is the leader
ALWAYS, PREVIOUS, OTHER = "192.0.2.7", "192.0.2.8", "192.0.2.9"


@dataclass(frozen=True)
class Client:
    """A client, and the errors that a member without the previous authority logs about it; empty: it is accepted."""

    address: str
    error: str = ""
    error_with_chain: str | None = None  # None: the same
    members: tuple[str, ...] = ALL
    is_logged: bool = True


@dataclass
class Trusting(World):
    """Its members always refuse ALWAYS. Clients reach a member without the previous authority 20 s after its start."""

    clients: tuple[Client, ...] = ()
    always: str = "x509: certificate has expired"
    without: list[str] = field(default_factory=list)  # members that ran without the previous authority
    chained: set[str] = field(default_factory=set)
    handshakes: int = 0
    logged_handshakes: int = 1000  # after them, the journal gets no new lines
    unread: int = 0  # how often the journal cannot be read, after it has shown the first handshake

    def _drop_previous(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert {one.current for one in self.machines.values()} == {file_set().id}, "a member had other changes"
        assert self.leader() != name or len(self.machines) == 1, "the leader restarts"
        self.without.append(name)
        self.chained.discard(name)
        self._switch_file_set(name, machine, values | {"RESTARTED": "yes"})

    def _serve_chain(self, name: str, *_: object) -> None:
        self.chained.add(name)

    def _fail_handshake(self, *_: object) -> None:
        self.handshakes += 1

    def _errors(self, name: str, machine: Machine) -> dict[Client, str]:
        """The clients that try to connect to the member, each with its error."""
        clients = [client for client in self.clients if name in client.members]
        if not machine.running or not machine.stored[machine.running]["CREDENTIALS"].endswith("-new"):
            return dict.fromkeys(clients, "")
        if self.now < machine.since + 20:
            return {}
        chained = {one: one.error_with_chain for one in clients if name in self.chained}
        return {one: one.error if chained.get(one) is None else str(chained[one]) for one in clients}

    def _connections(self, name: str, machine: Machine, values: dict[str, str]) -> str:
        errors = self._errors(name, machine)
        lasting = [f"{one.address}:{self.clients.index(one)}" for one, error in errors.items() if not error]
        sources = [*lasting, f"192.0.2.99:{self.changes}"]  # the last one is a single command
        return "".join(f"0 0 192.0.2.1:{values['PORT']} {source}\n" for source in sources)

    def _rejected(self, name: str, machine: Machine, _: object) -> str:
        if self.unread and self.without and self.now > machine.since + 10:
            self.unread -= 1
            raise UnreachableError(name, "the connection broke")
        lines = [(f"{ALWAYS}:1", self.always)]
        if number := min(self.handshakes, self.logged_handshakes):
            lines.append((f"127.0.0.1:{number}", OWN_TEST))
        if self.handshakes < self.logged_handshakes:
            errors = self._errors(name, machine)
            lines += [(f"{one.address}:1", error) for one, error in errors.items() if error and one.is_logged]
        return "\n".join(json.dumps({"remote-addr": source, "error": error}) for source, error in lines)


def checked(place: Trusting) -> dict[str, Any]:
    """The result of a rollout in the phase `check`."""
    place.pass_gate()
    place.wanted = copy_with(place.wanted, renewal=Rotation(generation=2, phase="check", quiet=60))

    async def rollout() -> str:
        return (await with_previous_clients(await converge(place.wanted, place), place.wanted, place)).as_json()

    result: dict[str, Any] = json.loads(asyncio.run(rollout()))
    return result


def cluster(*clients: Client, size: int = 3) -> Trusting:
    new = world(size)
    place = Trusting(wanted=new.wanted, machines=new.machines, clients=clients)
    asyncio.run(converge(place.wanted, place))
    return place


def as_before(place: Trusting) -> bool:
    return all(one.running == one.current == one.last_good == file_set().id for one in place.machines.values())


def test_the_check_passes_after_each_member_has_run_without_the_previous_authority(
    capsys: pytest.CaptureFixture[str],
) -> None:
    place = cluster(Client(OTHER), Client("127.0.0.1", members=("m3",)))
    result = checked(place)
    assert (result["refused"], result["accepted"]) == ([], ["127.0.0.1 on the host of m3", OTHER])
    assert place.without == ["m2", "m3", "m1"]
    assert "the check passed: no client needs generation 1" in capsys.readouterr().err
    assert as_before(place)


@pytest.mark.parametrize("address", [PREVIOUS, ALWAYS])
@pytest.mark.parametrize(("error", "reason"), [(UNKNOWN, "unknown authority"), (NONE, "sends no certificate")])
def test_a_client_of_all_members_is_named_after_only_one_of_them_has_refused_it(
    address: str, error: str, reason: str, capsys: pytest.CaptureFixture[str]
) -> None:
    place = cluster(Client(address, error), Client(OTHER))
    [line] = checked(place)["refused"]
    assert line.startswith(f"{address}, at m2: ")
    assert reason in line
    assert place.without == ["m2"]
    verdict = capsys.readouterr().err.partition("the check failed")[2]
    assert all(message in verdict for message in (line, ".clients/", "run 'pulumi up'", "revoke_former now"))
    assert as_before(place)


@pytest.mark.parametrize("member", ALL)
@pytest.mark.parametrize("neighbour", [PREVIOUS, OTHER])
def test_a_client_that_knows_only_one_member_is_named_also_beside_a_good_one(member: str, neighbour: str) -> None:
    place = cluster(Client(PREVIOUS, UNKNOWN, members=(member,)), Client(neighbour))
    [line] = checked(place)["refused"]
    assert line.startswith(f"{PREVIOUS}, at {member}: ")
    assert as_before(place)


def test_one_check_names_the_clients_of_all_members() -> None:
    place = cluster(*(Client("127.0.0.1", UNKNOWN, members=(name,)) for name in ALL))
    named = [line.partition(",")[0] for line in checked(place)["refused"]]
    assert named == [f"127.0.0.1 on the host of {name}" for name in ALL]


@pytest.mark.parametrize(("with_chain", "advice"), [("", "it has its new certificate"), (UNKNOWN, "Give it its new")])
def test_a_client_that_lacks_only_a_restart_is_told_from_one_without_its_files(with_chain: str, advice: str) -> None:
    [line] = checked(cluster(Client(PREVIOUS, DISTRUST, with_chain)))["refused"]
    assert advice in line
    assert "restart it" in line.lower()


def test_a_client_that_does_not_come_back_fails_the_check_without_a_line_in_the_journal() -> None:
    [line] = checked(cluster(Client(PREVIOUS, "EOF", members=("m3",), is_logged=False)))["refused"]
    assert line.startswith(f"{PREVIOUS}, at m3: it was connected before the check, and did not connect again")


def test_a_probe_without_a_certificate_does_not_fail_the_check_and_hides_no_client_at_its_address() -> None:
    place = cluster(Client(OTHER))
    place.always = NONE
    assert checked(place)["refused"] == []
    place.clients = (Client(ALWAYS), Client(ALWAYS, NONE))
    [line] = checked(place)["refused"]
    assert "was refused before the check too: repair or stop that client" in line


@pytest.mark.parametrize("logged", [0, 1])
def test_a_journal_that_does_not_show_a_refused_handshake_before_and_after_fails_the_check(logged: int) -> None:
    place = cluster()
    place.logged_handshakes = logged
    [line] = checked(place)["refused"]
    assert line.startswith("m2: its journal does not show")
    assert "Repair journald" in line
    assert place.without == ["m2"]
    assert as_before(place)


@pytest.mark.parametrize("size", [1, 3])
def test_pause_after_leaves_no_member_without_the_previous_authority(size: int) -> None:
    place = cluster(size=size)
    place.wanted = copy_with(place.wanted, pause_after=1)
    assert checked(place)["refused"] == []
    assert as_before(place)


@pytest.mark.slow
def test_the_next_run_brings_the_member_back_after_a_killed_one() -> None:
    for cut in range(1, 200, 3):
        place = cluster(Client(PREVIOUS, UNKNOWN))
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


def test_a_member_that_is_not_healthy_without_the_previous_authority_gets_it_back() -> None:
    place = cluster()
    place.expired = {f"{file_set().credentials}-new"}
    with pytest.raises(NotHealthyError):
        checked(place)
    assert as_before(place)


def test_the_search_goes_on_after_a_broken_connection() -> None:
    place = cluster(Client(PREVIOUS, UNKNOWN))
    place.unread = 2
    [line] = checked(place)["refused"]
    assert line.startswith(f"{PREVIOUS}, at m2: certificate signed by unknown authority")
    assert as_before(place)


def test_a_member_whose_journal_cannot_be_read_gets_the_previous_authority_back() -> None:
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


def test_an_interrupt_ends_the_search_and_the_member_gets_the_previous_authority_back(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    place, sleep = cluster(), World.sleep

    async def signalled(self: World, seconds: float) -> None:
        if place.without and len(place.done) >= known + 15 and not sent:
            sent.append(signal.SIGINT)
            os.kill(os.getpid(), signal.SIGINT)
            await asyncio.sleep(0.05)
        await sleep(self, seconds)

    known, sent = len(place.done), []
    monkeypatch.setattr(World, "sleep", signalled)
    with pytest.raises(StoppedError, match="between two steps"):
        checked(place)
    assert len(place.without) == 1
    assert as_before(place)


def test_the_copy_of_the_credentials_has_only_the_new_authority_and_its_chain(tmp_path: Path) -> None:
    place = Place(tmp_path)
    old, new, leaf = (stranger().certificate for _ in range(3))
    lasting = LASTING + new + LASTING + stranger().certificate
    sent = leaf + old + lasting
    files = {"peer-ca.crt": old + new, "client-ca.crt": old + new, "server.crt": sent, "server.key": "key\n"}
    for name, text in files.items():
        place.upload(f"credentials/c/{name}", text)
    place.settings("s")
    place.upload("settings/s/etcd.yml", 'log-level: "error"\n')
    place.bootstrap("one", "s")
    made = {"REVISION": "two", "SETTINGS": "s", "CREDENTIALS": "c-new", "RELEASE": "1", "RESTART": "r-new"}
    for _ in range(2):
        assert place.run("drop_previous", PREVIOUS="c", **made).stderr == ""
    copy = place.root / "current/ssl"
    assert (copy / "peer-ca.crt").read_text() == (copy / "client-ca.crt").read_text() == new
    assert (copy / "server.crt").read_text() == leaf + lasting
    assert (copy / "server.key").read_text() == "key\n"
    assert len(x509.load_pem_x509_certificates((place.root / "credentials/c/peer-ca.crt").read_bytes())) == 2
    assert (place.root / "cfg/etcd.yml").read_text().startswith('log-level: "warn"\n')
    assert (place.root / "revisions/one/cfg/etcd.yml").read_text().startswith('log-level: "error"\n')

    assert place.run("serve_chain", PREVIOUS="c", **made).stderr == ""
    assert (copy / "server.crt").read_text() == sent
    assert (copy / "client-ca.crt").read_text() == new
