"""What the scripts of ssh/scripts/ do on a simulated host. A new script gets a method of its name here."""

import base64
import hashlib
import json
import re
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.snapshot import bbolt
from etcd_cluster.ssh.script import CHANGED, Script
from etcd_cluster.state.desired import FileSet
from etcd_cluster.state.rejections import OWN_TEST
from tests.helpers.world import TEXTS
from tests.walk import accounts, adoption
from tests.walk.accounts import DENIED, are_tools_root
from tests.walk.certificates import CLOCK
from tests.walk.configuration import GIB
from tests.walk.contents import Contents, contents_of
from tests.walk.etcd import addresses_in, answer_of_port, cluster_with, initial_of, settle
from tests.walk.observed import has_lost_previous_data, observed
from tests.walk.world import Data, Entry, Machine, Restore, World

READING = {
    *accounts.READING,
    *adoption.READING,
    "observe",
    "health",
    "read_history",
    "add_history",  # nothing depends on it, so it is no point at which a run is killed
    "heard_peers",
    "inventory",
    "preflight",
    "first_boot",
    "received",
    "inspect",
    "rejected",
    "connections",
    "clients",
    "find_keys",
    "keys",
    "last_good",
    "previous_firewall",
    "logs",
    "clock",
    "open_store",
    "raft_log",
    "try_links",
    "try_packets",
    "try_peer_ports",
    "watch_sources",
}
# These scripts change something, but write no file below /opt/etcd.
WITHOUT_FILES = {
    "etcdctl",
    "stop",
    "start",
    "await_serving",
    "reboot",
    "disconnect",
    "try_client",
    "compact",
    "defrag",
    "is_busy",
    "key_sizes",
    "fail_handshake",
    "change_accounts",
    "cancel_unreported_downgrade",
    "uninstall",  # it reports each part that fails
}
NOT_WRITABLE = "Read-only file system"
FAILED = 66
DATA = "/opt/etcd/data"


def save_snapshot(world: World, data: Data) -> bytes:
    """The content of a snapshot file. The same data give the same file."""
    facts = repr((data.cluster, data.minor, sorted(data.writes), data.users.changes)).encode()
    pages = (bytes(bbolt.PAGE.size) + bbolt.MAGIC.to_bytes(4, "little") + facts).ljust(4096)
    content = pages + hashlib.sha256(pages).digest()
    world.snapshots[hashlib.sha256(content).hexdigest()] = data
    return content


@dataclass
class Shell(accounts.AccountScripts, adoption.AdoptionScripts):
    """One script on one host."""

    world: World
    name: str
    script: Script

    @property
    def machine(self) -> Machine:
        return self.world.machines[self.name]

    def __getitem__(self, variable: str) -> str:
        return self.script.values.get(variable, "")

    def run(self) -> str:
        method = getattr(self, f"_{self.script.name}", None)
        if method is None:
            raise NotImplementedError(f"tests/walk/scripts.py has no method for {self.script.name}.sh")
        is_possible = self.script.name in READING | WITHOUT_FILES
        is_possible |= self.script.name == "fence" and self.machine.has_data_disk
        self.require(not self.machine.read_only or is_possible, NOT_WRITABLE, 1)
        try:
            return method() or ""
        finally:
            if self.script.name not in READING:
                settle(self.world)

    def require(self, condition: object, message: str, code: int = FAILED) -> None:
        if not condition:
            raise ScriptError(self.name, self.script.name, code, message)

    def check(self, condition: object, kind: str, code: int = FAILED, **values: str) -> None:
        """Like `require`, for a fault that the script itself reports."""
        if not condition:
            fault = Fault(kind, values)
            raise ScriptError(self.name, self.script.name, code, str(fault), fault)

    # functions that scripts share

    def mount_data(self) -> None:
        self.check(self.machine.disk in {"mounted", "unmounted"}, "not_mounted", path=DATA)
        self.machine.disk = "mounted"

    def require_no_data(self) -> None:
        self.check(not (self.machine.data or self.machine.identity), "unexpected_data", CHANGED, path="/opt/etcd")

    def require_file_set(self) -> Contents:
        file_set = FileSet(**{part: self[part.upper()] for part in FileSet.model_fields})
        missing = {*file_set.directories} - self.machine.installed
        self.check(not missing, "not_uploaded", path=f"/opt/etcd/{min(missing, default='')}")
        assert self.machine.kept or "-former" not in file_set.credentials, f"{self.name} has no former certificates"
        return contents_of(file_set)

    def write_firewall(self, *, closed: bool = False) -> None:
        self.machine.files, self.machine.closed = "\n".join(self[text] for text in TEXTS), closed

    def halt(self) -> None:
        self.machine.stop()
        self.machine.enabled = False

    # scripts that only read

    def _observe(self) -> str:
        return observed(self.world, self.name, self["STORES"].split())

    def _inventory(self) -> str:
        machine = self.machine
        is_certain = machine.identity and not (machine.kept and machine.kept.stage)
        facts = {
            "shell": "/bin/bash",
            "unmounted": DATA * (machine.disk != "mounted"),
            "member": "yes" * bool(machine.identity or machine.initial),
            "token": is_certain and json.loads(machine.identity)["token"],
            "user": "yes" * machine.has_user,
            "list": "yes" * bool(machine.installed),
            "digest": machine.setup,
        }
        stores = [f"store /opt/etcd/{store}\n" for store in sorted(machine.installed)]
        return "".join([*(f"{word} {value}\n" for word, value in facts.items() if value), *stores])

    def _preflight(self) -> str:
        """Return the facts of a host that passes every check."""
        machine = self.machine
        facts = {
            "os": "Debian GNU/Linux 12",
            "systemd": 252,
            "architecture": "x86_64",
            "hostname": self.name,
            "memory": 64 * 1024**2,
            "address": self.world.address(self.name),
            "write": 0.001,
            "disk": f"{500 * GIB} ext4 {DATA}",
            "mark": "identity.json" * bool(machine.identity),
            "ours": "1" * bool(machine.running),
        }
        return "".join(f"{word} {value}\n" for word, value in facts.items() if value)

    def _health(self) -> str:
        asked = next(iter(addresses_in(self["ENDPOINT"])), self.name)
        cluster = self.world.cluster_of(asked)
        if cluster is None or asked not in cluster.joined or not self.machine.current:
            return ""
        started = {name: f"https://{entry.address}:2379" for name, entry in cluster.entries.items() if entry.started}
        healthy = {*cluster.joined} & {*cluster.voters}
        return json.dumps([{"endpoint": url, "health": name in healthy} for name, url in started.items()])

    def _try_peer_ports(self) -> str:
        answers = {one: answer_of_port(self.world, self.name, one) for one in self["ADDRESSES"].split()}
        return "".join(f"{answer} {one}\n" for one, answer in answers.items())

    def _heard_peers(self) -> str:
        cluster = self.world.cluster_of(self.name)
        return "\n".join(f"{cluster.entries[name].member:x}" for name in cluster.joined if name != self.name)

    def _read_history(self) -> str:
        return self.machine.history

    def _add_history(self) -> str:
        self.require(not self.machine.read_only, NOT_WRITABLE, 1)
        is_new = bool(self.machine.installed) and not self.machine.history
        self.machine.history += f"{self['ENTRIES']}\n" * bool(self.machine.installed)
        return "new" * is_new

    def _last_good(self) -> str:
        if self.machine.last_good is None:
            return ""
        last_good, address = self.machine.last_good, self.world.address(self.name)
        quota = int(last_good.settings.rpartition("-")[2]) * GIB
        configuration = f"https://{address}:2380 https://{address}:2379\nquota-backend-bytes: {quota}\n"
        files = {"configuration": configuration, "certificates": last_good.files["tools"]}
        encoded = {key: base64.b64encode(text.encode()).decode() for key, text in files.items()}
        return "".join(f"{key} {value}\n" for key, value in (last_good.names.model_dump() | encoded).items())

    def _rejected(self) -> str:
        """The journal has only the handshake that the phase `check` lets fail."""
        return self["WHOLE"] and json.dumps({"remote-addr": f"127.0.0.1:{self.world.count()}", "error": OWN_TEST})

    def _raft_log(self) -> str:
        return "new 0"

    def _received(self) -> str:
        return "0"

    def _nothing(self) -> None:
        """The model has no connections, no single keys, and no v2 data."""

    _first_boot = _connections = _clients = _disconnect = _fail_handshake = _try_packets = _nothing
    _check_v2store = _find_keys = _is_busy = _try_links = _watch_sources = _logs = _clock = _nothing

    def _keys(self) -> None:
        """`keys` and `restore-keys` get only as far as this script."""
        self.require(None, "the model has no single keys")

    # members

    def _bootstrap(self) -> None:
        self.require_no_data()
        self.halt()
        self.write_firewall()
        self.machine.initial, self.machine.rebuild = self["INITIAL"], self["REBUILD"]
        self.machine.current = self.require_file_set()
        self.world.previous = self.world.configuration

    def _update_firewall(self) -> str:
        previous = re.search(r"^# Put here.*?^}$", self.machine.files, re.MULTILINE | re.DOTALL)
        self.write_firewall()
        return f"{previous[0]}\n" if previous else ""

    def _enable_units(self) -> None:
        self.machine.enabled = True

    def _repair_owner(self) -> None:
        self.machine.has_user, self.machine.wrong_owner = True, False

    def _start(self) -> None:
        self.mount_data()
        self.require(self.machine.current, "Unit etcd.service not found")
        self.machine.enabled = True
        if self.machine.frozen or not self.machine.started:
            self.machine.start()

    _await_serving = _start

    def _stop(self) -> None:
        self.machine.stop()

    def _reboot(self) -> None:
        self.machine.enabled = True
        self.machine.boots += 1
        if self.machine.current:
            self.machine.start()

    def _switch_file_set(self) -> None:
        self.machine.current = self.require_file_set()
        if self["RESTARTED"] == "yes":
            self.machine.start()

    def _drop_previous(self) -> None:
        self.machine.installed |= {f"credentials/{self['CREDENTIALS']}"}
        self.machine.current = self.require_file_set()
        self.machine.start()

    def _rollback(self) -> None:
        previous = self.machine.last_good
        self.check(previous and previous.id == self["REVISION"], "file_set_deleted")
        self.machine.current = previous
        if self["RESTARTED"] == "yes":
            self.machine.start()

    def _restart(self) -> None:
        machine = self.machine
        machine.current = next(one for one in (machine.current, machine.last_good) if one.id == self["REVISION"])
        machine.start()

    def _record_restarts(self) -> None:
        self.machine.restarts_due = self["MEMBERS"]

    def _mark_last_good(self) -> None:
        self.machine.last_good = self.machine.current

    def _record_member(self) -> None:
        self.machine.initial, self.machine.identity = self["INITIAL"], self["IDENTITY"]
        if self["LAST_GOOD"] == self.machine.current.id:
            self.machine.last_good = self.machine.current

    def _start_learner(self) -> None:
        self.require_no_data()
        self.machine.initial, self.machine.rebuild = self["INITIAL"], self["REBUILD"]
        self.machine.current, self.machine.enabled = self.require_file_set(), True
        self.machine.start()

    def _archive_data(self) -> None:
        self.halt()
        self.machine.restarts = 0
        if self.machine.disk == "mounted":
            self.machine.archive()
        self.machine.initial = self.machine.identity = ""

    def _uninstall(self) -> str:
        old = self.machine
        if (old.initial or old.identity) and f'"{self["TOKEN_PREFIX"]}' not in old.initial + old.identity:
            return "foreign"
        has_member = old.identity or (old.initial and old.data and old.disk == "mounted")
        self.check(not (self["KEEPS_MEMBER"] and has_member), "still_member", CHANGED)
        if old.read_only:
            old.stop()
            return f"failed service {NOT_WRITABLE}\n"
        if old.disk == "mounted" and (old.initial or old.identity):
            old.archive()
        if old.disk == "mounted" and self["DATA"] == "delete" and (old.current or old.initial or old.identity):
            old.archived, old.restore.previous = (), None
        kept = {part: getattr(old, part) for part in ("key", "login", "disk", "full", "data", "archived", "kept")}
        kept["archived"] += (old.restore.previous,) if old.restore.previous else ()
        self.world.machines[self.name] = Machine(**kept)
        return ""

    # requests to etcd

    def _etcdctl(self) -> None:  # noqa: C901
        self.require(self.world.has_quorum(self.name), "context deadline exceeded", 1)
        self.require(self.is_root(), DENIED, 1)
        cluster = self.world.cluster_of(self.name)
        names = {f"{entry.member:x}": name for name, entry in cluster.entries.items()}
        match self["ARGUMENTS"].split():
            case ["member", "add", *_]:
                self._add(*addresses_in(self["ARGUMENTS"]).popitem())
            case ["member", "remove", member]:
                rest = {*cluster.voters} - {names[member]}
                self.require(2 * len(rest & {*cluster.joined}) > len(rest), "etcdserver: unhealthy cluster", 1)
                del cluster.entries[names[member]]
            case ["member", "update", member, url]:
                [cluster.entries[names[member]].address] = addresses_in(url).values()
            case ["member", "promote", member]:
                asks_leader = cluster.leader == self.name or cluster.leader in addresses_in(self["ENDPOINT"])
                self.require(asks_leader or not self.machine.data.users.is_enabled, "context deadline exceeded", 1)
                self.require(names[member] in cluster.joined, "can only promote a learner in sync with leader", 1)
                cluster.entries[names[member]].learner = False
            case ["move-leader", member]:
                cluster.leader = names[member]
            case ["downgrade", "enable", version]:
                cluster.downgrade = int(version[2:])
            case ["downgrade", "cancel"]:
                cluster.downgrade = 0
            case ["downgrade", "validate", version]:
                self.require(int(version[2:]) == cluster.minor - 1, "invalid downgrade target version", 1)
            case ["alarm", "disarm"]:
                cluster.alarm = False
            case ["put" | "del", *_]:
                self.require(not cluster.alarm, "etcdserver: mvcc: database space exceeded", 1)
            case other:
                raise NotImplementedError(f"etcdctl {other}")

    def _cancel_unreported_downgrade(self) -> None:
        self.world.cluster_of(self.name).downgrade = 0

    def _add(self, name: str, address: str) -> None:
        """etcd adds a learner only if the larger cluster has quorum without it."""
        cluster = self.world.cluster_of(self.name)
        size = len(cluster.voters)
        self.require(name not in cluster.entries, "etcdserver: Peer URLs already exists", 1)
        self.require(size == len(cluster.entries), "etcdserver: too many learner members in cluster", 1)
        self.require(size == 1 or 2 * len(cluster.joined) > size + 1, "etcdserver: unhealthy cluster", 1)
        cluster.entries[name] = Entry(self.world.count(), address, learner=True)

    def _try_client(self) -> None:
        self.require(self.world.has_quorum(self.name), "context deadline exceeded")
        self.require(are_tools_root(self.world, self.name), DENIED)
        self.require(self.world.serves(self.name), "etcdserver: mvcc: database space exceeded")

    def _snapshot(self) -> str:
        self.require(self.machine.opened, "context deadline exceeded")
        self.require(self.is_root(), DENIED, 1)
        return f"/opt/etcd/snapshots/{self['NAME']}"

    def _rescue_snapshot(self) -> str:
        self.check(
            self.machine.disk == "mounted" and self.machine.good_data, "copy_failed", member=self.name, output=""
        )
        return "/opt/etcd/snapshots/last.db"

    def _compact(self) -> None:
        self.require(are_tools_root(self.world, self.name), DENIED)
        self.world.cluster_of(self.name).size = 1

    _defrag = _nothing
    _key_sizes = _received

    # restores

    def _prepare_restore(self) -> None:
        restore, token = self.machine.restore, self["TOKEN"]
        self.check(not restore.begun or json.loads(restore.begun)["token"] == token, "other_restore", CHANGED)
        self.mount_data()
        self.require_file_set()
        self.check(restore.snapshot == self["SHA256"], "other_snapshot", path="/opt/etcd/restore/etcd.db")
        self.check(not self.machine.full, "no_space_for_restore", needed=str(128 << 20), path=DATA, free="0")
        snapshot = self.world.snapshots[restore.snapshot]
        cluster = cluster_with(self.world, token, addresses_in(self["MEMBERS"]), snapshot.minor)
        entry = cluster.entries[self.name]
        entry.started = True
        users = snapshot.users if self["AUTH_SWITCH"] == "0" else replace(snapshot.users, is_enabled=False)
        restore.beside = snapshot._replace(cluster=cluster.number, member=entry.member, users=users)
        ids = {"revision": 1, "cluster_id": f"{cluster.number:x}", "member_id": f"{entry.member:x}"}
        restore.prepared = json.dumps(json.loads(self["RECORD"]) | ids)

    def _previous_firewall(self) -> str:
        return (self.machine.restore.saved or self.machine).files

    def _abandon_restore(self) -> None:
        if not self.machine.restore.begun:
            self.machine.restore = Restore()

    def _fence(self) -> None:
        self.halt()
        self.machine.current = None

    def _begin_restore(self) -> None:
        restore = self.machine.restore
        self.check(restore.prepared or restore.begun, "restore_not_prepared", CHANGED)
        if not restore.begun:
            restore.saved, restore.undo = self.machine.copy(), "possible"
        restore.begun, restore.prepared = restore.prepared or restore.begun, ""
        self.write_firewall(closed=True)
        self.halt()

    def _replace_data(self) -> None:
        machine, restore = self.machine, self.machine.restore
        self.check(restore.begun, "restore_not_begun", CHANGED)
        self.check(not machine.opened, "started_during_restore", CHANGED)
        self.check(
            restore.beside and machine.disk == "mounted",
            "restored_data_deleted",
            CHANGED,
            path=f"{DATA}/restored-TOKEN",
        )
        self.check(not (machine.data and restore.previous), "previous_data_exist", path=f"{DATA}/before-TOKEN")
        restore.previous = machine.data or restore.previous
        machine.data, restore.beside = restore.beside, None
        machine.initial, machine.identity = self["INITIAL"], self["IDENTITY"]
        machine.current = self.require_file_set()

    def _commit_restore(self) -> None:
        restore = self.machine.restore
        self.check(restore.undo not in {"begun", "returned"}, "abort_begun", CHANGED)
        restore.undo = restore.undo and "impossible"

    def _finish_restore(self) -> None:
        self.machine.rebuild, self.machine.restarts_due = self["REBUILD"], ""
        self.machine.identity = self["IDENTITY"] or self.machine.identity
        self.write_firewall()
        self.machine.archived += (self.machine.restore.previous,) if self.machine.restore.previous else ()
        self.machine.restore = Restore()

    def _begin_abort(self) -> None:
        restore = self.machine.restore
        self.check(restore.undo not in {"", "impossible"}, "abort_impossible", CHANGED)
        if restore.undo == "possible":
            self.mount_data()
            if restore.saved.data and has_lost_previous_data(self.machine):
                restore.saved.data = None
            restore.undo = "begun"
        self.halt()

    def _return_previous_data(self) -> None:
        machine, restore = self.machine, self.machine.restore
        self.check(restore.undo in {"begun", "returned"}, "abort_not_begun", CHANGED)
        self.mount_data()
        if restore.undo == "begun" and (restore.previous or not restore.saved.data):
            machine.data, restore.previous = restore.previous, None
        saved = restore.saved
        machine.initial, machine.identity, machine.last_good = saved.initial, saved.identity, saved.last_good
        machine.current, restore.undo = saved.current or machine.current, "returned"

    def _finish_abort(self) -> None:
        machine, saved = self.machine, self.machine.restore.saved
        self.check(machine.restore.undo == "returned", "previous_data_not_back", CHANGED)
        self.write_firewall()
        machine.files, machine.enabled, machine.restore = saved.files or machine.files, saved.enabled, Restore()
        if saved.started:
            machine.start()

    # scripts that stay open: each returns its answer to the first question

    def _send_snapshot(self) -> str:
        content = save_snapshot(self.world, self.machine.data)
        return base64.b64encode(content).decode()

    def _receive_file(self) -> None:
        self.machine.restore.snapshot = self["SHA256"]

    def _backup_program(self) -> str:
        self.require(self.machine.backups, "the host makes no backups")
        match self["PROGRAM"]:
            case "list":
                return f"0\n{self._open_store()}"
            case "fetch":
                self.machine.restore.snapshot = self["ARGUMENTS"].split()[2]
                return "0"
            case "backup":
                is_done = back_up(self.world, self.name)
                return f"0\n{json.dumps(self._listed(self.world.store[-1]))}" if is_done else "> no quorum\n1"
            case "drill":
                return "> the model has no sandbox\n1"
            case other:
                raise NotImplementedError(other)

    def _open_store(self) -> str:
        return json.dumps([self._listed(checksum) for checksum in self.world.store])

    def _listed(self, checksum: str) -> dict[str, object]:
        data, age = self.world.snapshots[checksum], len(self.world.store) - self.world.store.index(checksum)
        time = datetime.fromtimestamp(CLOCK - age, UTC).isoformat()
        facts = {"revision": 1 + len(data.writes), "size": 4128, "cluster_id": f"{data.cluster:x}"}
        return {"id": checksum, "sha256": checksum, "time": time, "member": "m1", **facts}


def back_up(world: World, name: str) -> bool:
    """Whether the host has made a backup. An empty cluster makes none: the store may wait for a restore."""
    machine = world.machines[name]
    if not (machine.backups and world.has_quorum(name) and machine.data.writes and are_tools_root(world, name)):
        return False
    checksum = hashlib.sha256(save_snapshot(world, machine.data)).hexdigest()
    world.store = [*(one for one in world.store if one != checksum), checksum]
    return True


def token_of(machine: Machine) -> str:
    """The token of the cluster that the files of the host name; empty if there is none."""
    return initial_of(machine.initial).token if machine.initial else ""
