"""Single keys come back from one real etcd into another.

tests/engine/backups/test_backups.py has the script on the host.
"""

import asyncio
import json
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.cli.keys.listing import list_keys
from etcd_cluster.cli.keys.restore import restore_keys
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.common.command import Answer
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.key_store import KeyStore
from etcd_cluster.state.desired import DesiredPreflight
from etcd_cluster.state.keys import KeyRange, KeyWrite
from etcd_cluster.state.restores import Origin
from etcd_cluster.workflows.keys import restore, transfer, undo
from etcd_cluster.workflows.keys import source as sources
from tests.etcd.cases import EACH_RELEASE, RELEASES
from tests.etcd.releases import clean, release
from tests.helpers.kubernetes_objects import ENCRYPTED, below, built_in, custom
from tests.helpers.observations import confirmed
from tests.ssh.real_member import Running, running

pytestmark = pytest.mark.engine

SECRET = b"/registry/secrets/shop/db"
NAMESPACE = b"/registry/namespaces/shop"
DEFINITION = b"/registry/apiextensions.k8s.io/customresourcedefinitions/things.example.org"
THING = b"/registry/example.org/things/shop/one"
ODD = {
    b"/a/empty": b"",
    b"/a/all bytes \xff\x00\"')\n": bytes(range(256)) * 3,
    b"/a/-dash": b"--help \n",
    b"/a/large": b"\0" * 1_400_000,
    **{b"/a/many/%04d" % number: b"v%d" % number for number in range(300)},
}


@dataclass
class Cluster:
    """Stands for the hosts, and for the session with keys.sh."""

    member: Running
    quota: int = 1 << 30
    before_write: list[Callable[[], None]] = field(default_factory=list)
    during_sleep: list[Callable[[], None]] = field(default_factory=list)
    seconds: float = 0

    async def open_session(self, *_: object) -> Cluster:
        return self

    async def end(self) -> None:
        pass

    def clock(self) -> float:
        return self.seconds

    async def sleep(self, seconds: float) -> None:
        self.seconds += seconds
        if self.during_sleep:
            await asyncio.to_thread(self.during_sleep.pop(0))

    async def ask(self, question: str, _: float) -> str:
        text = question.partition("\n")[2].replace("\t", "\n") + "\n"
        if "\nput " in text and self.before_write:
            await asyncio.to_thread(self.before_write.pop(0))
        argv = [release(self.member.version) / "etcdctl", f"--endpoints={self.member.endpoint}", "txn", "-w", "json"]
        done = await asyncio.to_thread(subprocess.run, argv, input=text, capture_output=True, text=True, env=clean())
        return f"error: {done.stderr.rpartition('Error: ')[2]}" if done.returncode else done.stdout

    @property
    def store(self) -> KeyStore:
        return KeyStore(name="m1", session=self, hosts=self)

    def read(self, prefix: bytes = b"") -> dict[bytes, bytes]:
        async def read_all() -> dict[bytes, bytes]:
            return {entry.key: entry.value async for entry in self.store.read_range(KeyRange.below(prefix))}

        return asyncio.run(read_all())

    def put(self, values: dict[bytes, bytes]) -> str:
        """The source with these new keys."""
        writes = [KeyWrite(key=key, value=value, previous=None) for key, value in values.items()]
        for first in range(0, len(writes), 100):
            revision = asyncio.run(replace(self, before_write=[]).store.commit(writes[first : first + 100]))
        return f"rev:{revision}"

    def answer(self, *arguments: str) -> Answer:
        _, options = parse_arguments([*arguments, "--stack", "s"])
        work = list_keys if arguments[0] == "keys" else restore_keys
        wanted = copy_with(confirmed()[1], preflight=DesiredPreflight(quota=self.quota))
        return asyncio.run(work(options, wanted, self))

    def run(self, *arguments: str) -> Any:
        answer = self.answer(*arguments, "--json")
        result = json.loads(answer.text)
        assert answer.code == bool(result.get("not_back"))
        return result

    def restore(self, source: str, *arguments: str) -> Any:
        return self.run("restore-keys", "--yes", "--from", source, *arguments)

    def delete(self, prefix: str) -> None:
        self.member.etcdctl("del", "--prefix", prefix)


@pytest.fixture(scope="module")
def member(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Running]:
    with running(getattr(request, "param", RELEASES[1]), tmp_path_factory.mktemp("member")) as member:
        yield member


@pytest.fixture
def cluster(member: Running, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    async def observed(*_: object) -> object:
        return confirmed()[0]

    for module in (sources, restore, undo):
        monkeypatch.setattr(module, "observe_serving", observed)
    member.etcdctl("del", "--prefix", "/")
    cluster = Cluster(member)
    release(member.version)
    monkeypatch.chdir(tmp_path)
    return cluster


@pytest.mark.parametrize("member", EACH_RELEASE, indirect=True)
def test_keys_come_back_byte_for_byte_and_the_run_can_be_undone(cluster: Cluster) -> None:
    lease = cluster.member.etcdctl("lease", "grant", 600).split()[1]
    cluster.member.etcdctl("put", "/a/leased", "x", f"--lease={lease}")
    source = cluster.put(ODD | {b"/b/other": b"1"})
    cluster.delete("/")
    assert cluster.run("keys", "--from", source)["counts"] == {"missing": 305, "changed": 0, "same": 0, "leased": 1}
    assert cluster.read() == {}
    done = cluster.restore(source, "/a/", "/a/many/")
    assert (cluster.read(), done["written"], done["leased"]) == (ODD, len(ODD), 1)
    assert cluster.restore(source, "/a/")["written"] == 0
    cluster.member.etcdctl("put", "/a/empty", "of a client")
    assert cluster.run("restore-keys", "--yes", "--undo", done["undo"]) == {"undone": len(ODD) - 1, "kept": 1}
    assert cluster.read() == {b"/a/empty": b"of a client"}


def test_a_key_that_a_client_creates_at_that_moment_stays_also_after_an_undo(cluster: Cluster) -> None:
    source = cluster.put({b"/a/1": b"old", b"/a/2": b"old", b"/a/3": b"old"})
    cluster.delete("/a/")
    cluster.before_write.append(lambda: cluster.put({b"/a/1": b"new", b"/a/2": b"old"}))
    done = cluster.restore(source, "/a/")
    assert cluster.read() == {b"/a/1": b"new", b"/a/2": b"old", b"/a/3": b"old"}
    assert done["not_back"] == [{"key": "/a/1", "reason": "created"}]
    cluster.run("restore-keys", "--yes", "--undo", done["undo"])
    assert cluster.read() == {b"/a/1": b"new", b"/a/2": b"old"}


def test_overwritten_values_are_saved_first_also_the_write_of_the_last_moment(cluster: Cluster) -> None:
    source = cluster.put({b"/a/1": b"old"})
    cluster.member.etcdctl("put", "/a/1", "new")
    assert cluster.run("keys", "--from", source, "/a/")["keys"] == [{"key": "/a/1", "state": "changed"}]
    assert (cluster.restore(source, "/a/")["kept"], cluster.read()) == (1, {b"/a/1": b"new"})
    cluster.before_write.append(lambda: cluster.member.etcdctl("put", "/a/1", "newest"))
    done = cluster.restore(source, "/a/", "--overwrite")
    assert (cluster.read(), Path(done["undo"]).stat().st_mode & 0o777) == ({b"/a/1": b"old"}, 0o600)
    cluster.run("restore-keys", "--yes", "--undo", done["undo"])
    assert cluster.read() == {b"/a/1": b"newest"}


def test_the_next_run_finishes_one_that_has_ended_between_two_writes(cluster: Cluster) -> None:
    def end() -> None:
        raise OperationError("killed")

    source = cluster.put(ODD)
    cluster.delete("/a/")
    cluster.before_write += [lambda: None, end]
    with pytest.raises(OperationError, match="killed"):
        cluster.restore(source, "/a/")
    assert 0 < len(cluster.read()) < len(ODD)
    cluster.restore(source, "/a/")
    assert cluster.read() == ODD


def test_a_compaction_between_two_writes_is_a_failure_with_an_undo(cluster: Cluster, monkeypatch) -> None:
    monkeypatch.setattr(transfer, "READ_BYTES", 1000)  # the source is read again after the first write
    source = cluster.put(ODD)
    cluster.delete("/a/")
    newest = int(source.removeprefix("rev:")) + 1
    cluster.before_write.append(lambda: cluster.member.etcdctl("compact", newest))
    with pytest.raises(OperationError, match=r"(?s)has compacted .* had been written.*restore-keys --undo") as error:
        cluster.restore(source, "/a/")
    assert not isinstance(error.value, RefusalError)


def test_an_undo_after_a_restore_of_the_cluster_names_that_restore(cluster: Cluster, monkeypatch) -> None:
    source = cluster.put({b"/a/1": b"old"})
    cluster.delete("/a/")
    done, seen = cluster.restore(source, "/a/"), confirmed()[0]
    origin = Origin(former=tuple(seen.cluster_ids), sha256="aa")
    restored = copy_with(seen["m1"], identity=copy_with(seen["m1"].identity, origin=origin))
    monkeypatch.setattr(undo, "observe_serving", lambda *_: asyncio.sleep(0, seen.with_hosts(restored)))
    with pytest.raises(RefusalError, match="because a restore has replaced all data"):
        cluster.run("restore-keys", "--yes", "--undo", done["undo"])


def test_bad_input_and_a_full_quota_are_refused_before_the_first_write(cluster: Cluster) -> None:
    source = cluster.put({b"/a/1": b"x" * 100_000})
    cluster.delete("/a/")
    with pytest.raises(RefusalError, match="no key that starts with '/b/'"):
        cluster.restore(source, "/a/", "/b/")
    with pytest.raises(RefusalError, match="no namespace shop"):
        cluster.restore(source, "--namespace", "Shop")
    with pytest.raises(RefusalError, match="quota"):
        replace(cluster, quota=200_000).restore(source, "/a/")
    cluster.member.etcdctl("compaction", int(source[4:]) + 1)
    with pytest.raises(RefusalError, match="revision"):
        cluster.restore(source, "/a/")
    assert (cluster.read(), list(Path().iterdir())) == ({}, [])


@pytest.mark.parametrize("arguments", [(), ("",), ("/a", "--namespace", "a/b"), ("/a", "--from", "rev:0")])
def test_restore_keys_needs_a_choice_of_keys(arguments: tuple[str, ...]) -> None:
    with pytest.raises(SystemExit, match="2"):
        parse_arguments(["restore-keys", "--stack", "s", *arguments])


def test_a_namespace_comes_back_with_owners_first_and_without_its_pods(cluster: Cluster, capsys: Any) -> None:
    kept = {DEFINITION: b'{"spec": {"versions": [{"name": "v1"}]}}', b"/registry/secrets/shop2/db": b"plain"}
    objects = {
        NAMESPACE: b"k8s\0",
        SECRET: built_in("db", "Thing/one"),
        THING: custom("Thing/one"),
        b"/registry/services/specs/shop/web": b"k8s\0",
    }
    source = cluster.put(kept | objects | {b"/registry/pods/shop/web-1": b"", b"/registry/pods/other/x": b""})
    cluster.delete("/registry/")
    cluster.put(kept)
    cluster.restore(source, "--namespace", "shop")
    assert cluster.read() == kept | objects
    proposal = capsys.readouterr().err.encode()
    assert proposal.index(NAMESPACE) < proposal.index(THING) < proposal.index(SECRET)
    assert b"ClusterIPAlreadyAllocated" in proposal


@pytest.mark.parametrize(
    ("key", "value", "live", "problem"),
    [
        (SECRET, b"k8s:enc:aescbc:v1:old:x", {b"/registry/secrets/a/b": b"k8s:enc:aescbc:v1:new:x"}, "aescbc:v1:old"),
        (SECRET, b"k8s:enc:aescbc:v1:old:x", {}, "aescbc:v1:old"),
        (SECRET, b"k8s\0", {b"/registry/secrets/a/b": b"k8s:enc:aescbc:v1:new:x"}, "not encrypted"),
        (SECRET, b"k8s:enc:aescbc:v1:old:x", {b"/registry/secrets/a/b": b"k8s:enc:aescbc:v1:old:y"}, ""),
        (SECRET, b"k8s\0", {NAMESPACE: b"k8s\0\x1a\x0d\x0a\x0bTerminating"}, "is terminating"),
        (b"/registry/secrets/gone/db", b"k8s\0", {}, "namespace gone does not exist"),
        (THING, b'{"apiVersion": "example.org/v1"}', {}, "things.example.org is missing"),
        (THING, b'{"apiVersion": "example.org/v1"}', {DEFINITION: b'{"spec": {"versions": [{"name": "v2"}]}}'}, "v1"),
    ],
)
def test_an_object_that_would_harm_kubernetes_is_refused_also_by_prefix(
    cluster: Cluster, key: bytes, value: bytes, live: dict[bytes, bytes], problem: str
) -> None:
    source = cluster.put({key: value})
    cluster.delete("/registry/")
    cluster.put({NAMESPACE: b"k8s\0"} | live)
    if problem:
        with pytest.raises(RefusalError, match=problem):
            cluster.restore(source, "/registry/")
    else:
        cluster.restore(source, "/registry/")
    assert (key in cluster.read()) == (not problem)


SHOP = {
    "namespaces/shop": built_in("shop"),
    "secrets/shop/db": built_in("db"),
    "persistentvolumeclaims/shop/data": built_in("data"),
    "deployments/shop/web": built_in("Deployment/web"),
    "replicasets/shop/web": built_in("ReplicaSet/web", "Deployment/web"),
}


def deleted(cluster: Cluster, values: dict[bytes, bytes]) -> str:
    """The source that has these keys. The cluster is empty."""
    source = cluster.put(values)
    cluster.delete("/")
    return source


@pytest.mark.parametrize("root", ["/prod/", "/", "/kubernetes.io/", "/clusters/eu/prod/", "/registry/prod/"])
def test_a_namespace_is_found_and_guarded_below_every_etcd_prefix(cluster: Cluster, root: str) -> None:
    foreign = {b"/app/%03d" % number: b"x" for number in range(60)} | {b"/zoo/namespaces/shop": b"x"}
    neighbour = {"namespaces/namespaces": built_in("odd"), "secrets/namespaces/shop": ENCRYPTED}
    source = deleted(cluster, foreign | below(root, SHOP | neighbour))
    cluster.restore(source, "--namespace", "shop")
    assert cluster.read() == below(root, SHOP)
    cluster.restore(source, f"{root}namespaces/")
    with pytest.raises(RefusalError, match="encrypted with aescbc:v1:old"):
        cluster.restore(source, f"{root}secrets/")


def test_of_two_kubernetes_clusters_a_person_chooses_one(cluster: Cluster) -> None:
    source = deleted(cluster, below("/prod/", SHOP) | below("/registry/", SHOP))
    with pytest.raises(RefusalError, match=r"(?s)--etcd-prefix /prod/.*--etcd-prefix /registry/"):
        cluster.restore(source, "--namespace", "shop")
    cluster.restore(source, "--namespace", "shop", "--etcd-prefix", "prod")
    assert cluster.read() == below("/prod/", SHOP)


def test_a_race_is_refused_until_no_node_renews_or_takes_over_the_lease(cluster: Cluster) -> None:
    lease = "/prod/leases/kube-system/kube-controller-manager"
    source = deleted(cluster, below("/prod/", SHOP | {"configmaps/shop/a": built_in("a", "ReplicaSet/web")}))
    cluster.member.etcdctl("put", lease, "cp1")
    cluster.during_sleep += [*[lambda: None] * 18, lambda: cluster.member.etcdctl("put", lease, "cp2")]
    with pytest.raises(RefusalError, match="kube-controller-manager runs"):
        cluster.restore(source, "--namespace", "shop")
    assert (cluster.read(), list(Path().iterdir())) == ({lease.encode(): b"cp2"}, [])
    answer = cluster.answer("restore-keys", "--yes", "--from", source, "--namespace", "shop")
    assert (answer.code, "Now start kube-controller-manager" in answer.text) == (0, True)


def test_objects_that_do_not_stay_are_named_but_none_that_is_only_changed(cluster: Cluster) -> None:
    def act_as_controllers() -> None:
        cluster.delete("/prod/secrets/")
        cluster.delete("/prod/replicasets/")
        cluster.put({b"/prod/replicasets/shop/web": built_in("new")})
        cluster.member.etcdctl("put", "/prod/deployments/shop/web", "with a status")

    source = deleted(cluster, below("/prod/", SHOP))
    cluster.during_sleep.append(act_as_controllers)
    assert cluster.restore(source, "--namespace", "shop")["not_back"] == [
        {"key": "/prod/replicasets/shop/web", "reason": "created"},
        {"key": "/prod/secrets/shop/db", "reason": "vanished"},
    ]


@pytest.mark.parametrize(("uid", "reasons"), [("Deployment/web", []), ("another", ["doomed"])])
def test_a_dependent_stays_only_with_the_owner_that_it_names(cluster: Cluster, uid: str, reasons: list[str]) -> None:
    source = deleted(cluster, below("/prod/", SHOP))
    cluster.put(below("/prod/", {"namespaces/shop": built_in("shop"), "deployments/shop/web": built_in(uid)}))
    assert [one["reason"] for one in cluster.restore(source, "/prod/replicasets/")["not_back"]] == reasons


def test_a_key_that_is_too_busy_to_overwrite_is_named_and_stops_no_other(cluster: Cluster) -> None:
    source = deleted(cluster, {b"/a/busy": b"old", b"/a/calm": b"old"})
    cluster.before_write += [lambda: cluster.member.etcdctl("put", "/a/busy", "new")] * 20
    assert cluster.restore(source, "/a/", "--overwrite")["not_back"] == [{"key": "/a/busy", "reason": "busy"}]
    assert cluster.read() == {b"/a/busy": b"new", b"/a/calm": b"old"}


def test_a_value_that_changes_on_its_way_is_noticed(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    source = deleted(cluster, {b"/a/1": b"whole"})
    ask = cluster.ask
    monkeypatch.setattr(cluster, "ask", lambda question, seconds: ask(question.replace("whole", "cut"), seconds))
    with pytest.raises(OperationError, match="does not return the value that was written to /a/1"):
        cluster.restore(source, "/a/")


def test_a_claim_with_another_uid_is_not_overwritten(cluster: Cluster) -> None:
    source = deleted(cluster, below("/prod/", SHOP))
    new = {b"/prod/persistentvolumeclaims/shop/data": built_in("new")}
    cluster.put(new)
    with pytest.raises(RefusalError, match="another UID"):
        cluster.restore(source, "--namespace", "shop", "--overwrite")
    assert cluster.read() == new


def test_an_undo_leaves_a_namespace_to_kubernetes_but_takes_back_its_secrets(cluster: Cluster) -> None:
    objects = below("/prod/", SHOP)
    done = cluster.restore(deleted(cluster, objects), "--namespace", "shop")
    undoing = ("restore-keys", "--yes", "--undo", done["undo"])
    with pytest.raises(RefusalError, match=r"(?s)kubectl delete namespace shop.*Retain.*with /prod/secrets/"):
        cluster.run(*undoing)
    with pytest.raises(RefusalError, match="kubectl delete"):
        cluster.run(*undoing, "/prod/persistentvolumeclaims/")
    assert cluster.read() == objects
    cluster.run(*undoing, "/prod/secrets/")
    assert objects.keys() - cluster.read().keys() == {b"/prod/secrets/shop/db"}


def test_a_run_that_writes_nothing_says_why(cluster: Cluster) -> None:
    arguments = ("restore-keys", "--yes", "--from", cluster.put({b"/a/1": b"same"}), "/a/")
    assert "none of the chosen keys of this source is missing" in cluster.answer(*arguments).text
    assert "--without excludes all keys" in cluster.answer(*arguments, "--without", "/a").text


def test_many_missing_keys_fit_on_one_screen_and_json_has_all_of_them(cluster: Cluster, capsys: Any) -> None:
    source = cluster.put({b"/users/%d/name" % number: b"x" for number in range(200)})
    cluster.delete("/users/")
    listing = cluster.answer("keys", "--from", source, "/users/").text
    complete = cluster.run("keys", "--from", source, "/users/")
    assert (len(complete["keys"]), len(complete["groups"])) == (200, 200)
    cluster.restore(source, "/users/")
    for screen in (listing, capsys.readouterr().err.partition("No member restarts")[0].strip()):
        assert len(screen.splitlines()) <= 24
        assert "and 190 more" in screen
        assert ["/users/", "200", "0", "0", "0"] in map(str.split, screen.splitlines())
