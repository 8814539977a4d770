"""What can happen to a cluster. To add an event, write a function with `@event`.

An event makes its choices with `random`, and returns what it did. If it is not possible, it raises `ImpossibleError`
before it changes anything. No event destroys the last copy of the data.
"""

import re
from collections.abc import Callable, Iterable
from copy import deepcopy
from dataclasses import dataclass
from random import Random

from tests.soak.hosts import REJECTED
from tests.soak.site import UP, Site

VERSIONS = ("3.5.37", "3.6.18", "3.7.5")
BACKUP = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
CLIENTS = {"apiserver": {"access": "all"}, "calico": {"access": {"write": ["/calico/"]}}}
# The client of the walk and the tools keep their rights.
SWITCH_AUTHENTICATION = """
if etcdctl auth status | grep -q true; then exec etcdctl auth disable; fi
for user in root admin; do etcdctl user add $user --no-password; etcdctl user grant-role $user root; done
etcdctl auth enable
"""
STEP = re.compile(
    r"\d\.\ds  (?:restart|update|add|start|promote|wait until m\d,?|remove|move|stop|archive|give|take|revoke|turn) "
)
RESTORE_STEPS = (
    "restore the snapshot on",
    "close the client port",
    "replace the data of",
    "start m",
    "open the client",
)
STOP = "systemctl stop --no-block etcd; systemctl kill --signal=KILL etcd; systemctl stop etcd"
DAMAGE = {
    "log": "for file in /opt/etcd/data/member/wal/*.wal; do yes | dd of=$file bs=1 seek=24 count=64 conv=notrunc; done",
    "database": "yes | dd of=/opt/etcd/data/member/snap/db bs=1 count=8192 conv=notrunc,nocreat",
}

Happening = Callable[[Site, Random], str]


@dataclass(frozen=True)
class Event:
    happen: Happening
    weight: float
    ends_round: bool


EVENTS: dict[str, Event] = {}


class ImpossibleError(Exception):
    """The event cannot happen in this state."""


def event(weight: float, *, ends_round: bool = False) -> Callable[[Happening], Happening]:
    """Adds an event to all walks. Faults take no time, so they have more weight than commands."""

    def add(happen: Happening) -> Happening:
        EVENTS[happen.__name__] = Event(happen, weight, ends_round)
        return happen

    return add


def release(version: str) -> dict[str, str]:
    return {"version": version, "directory": f".cache/release/{version}"}


def _one_of(names: Iterable[str], random: Random) -> str:
    if not (choices := sorted(names)):
        raise ImpossibleError
    return random.choice(choices)


def _running(site: Site) -> set[str]:
    return (site.members.keys() & site.applied["members"].keys()) - site.hosts.off


def _victim(site: Site, random: Random, among: Iterable[str] | None = None) -> str:
    """A member that loses its data."""
    among = _running(site) if among is None else among
    name = _one_of((name for name in among if site.holders - {name} or site.backups), random)
    site.holders.discard(name)
    return name


def _up(site: Site, description: str, kill_at: Callable[[str], bool] = lambda _: False) -> str:
    site.run(*UP, kill_at=kill_at)
    return description


# Faults


@event(4)
def host_off(site: Site, random: Random) -> str:
    name = _one_of(_running(site), random)
    site.hosts.switch_off(name)
    return f"the host of {name} loses its power"


@event(3)
def host_lost(site: Site, random: Random) -> str:
    if len(site.applied["members"].keys() & site.members.keys() - site.hosts.lost) < 2:
        raise ImpossibleError
    name = _victim(site, random)
    site.hosts.switch_off(name, for_good=True)
    return f"the host of {name} is lost for good"


@event(3)
def host_reinstalled(site: Site, random: Random) -> str:
    name, new_key = _victim(site, random), random.random() < 0.5
    site.hosts.reinstall(name, new_key=new_key)
    return f"the host of {name} is reinstalled with {'a new' if new_key else 'its previous'} key"


def _break_logins(site: Site, random: Random, fault: str) -> str:
    working = sorted(_running(site) - site.hosts.without_login)
    if not working:
        raise ImpossibleError
    names = sorted(random.sample(working, random.randint(1, min(2, len(working)))))
    for name in names:
        site.hosts.break_login(name, fault)
    return f"the host of each of {', '.join(names)} {fault}"


@event(6)
def logins_rejected(site: Site, random: Random) -> str:
    return _break_logins(site, random, random.choice(["rejects the key", "closes connections"]))


@event(3)
def logins_slow(site: Site, random: Random) -> str:
    return _break_logins(site, random, "is slow")


@event(4)
def etcd_stopped(site: Site, random: Random) -> str:
    name = _one_of(_running(site), random)
    site.hosts.run(name, "systemctl stop etcd")
    return f"etcd is stopped on {name}"


@event(2)
def etcd_disabled(site: Site, random: Random) -> str:
    name = _one_of(_running(site), random)
    site.hosts.run(name, "systemctl disable etcd")
    return f"etcd is disabled on {name}"


@event(3)
def data_deleted(site: Site, random: Random) -> str:
    name = _victim(site, random)
    site.hosts.run(name, f"{STOP}; rm -rf /opt/etcd/data/*; systemctl start --no-block etcd")
    return f"the data of {name} are deleted"


@event(3)
def data_damaged(site: Site, random: Random) -> str:
    name, part = _victim(site, random), _one_of(DAMAGE, random)
    site.hosts.run(name, f"{STOP}; {DAMAGE[part]}; systemctl start --no-block etcd")
    return f"the {part} of {name} is damaged"


@event(2)
def user_deleted(site: Site, random: Random) -> str:
    name = _one_of(_running(site), random)
    site.hosts.run(name, f"{STOP}; userdel etcd; systemctl start --no-block etcd")
    return f"the user etcd is deleted on {name}"


@event(1, ends_round=True)
def state_lost(site: Site, _: Random) -> str:
    if not site.holders:
        raise ImpossibleError
    site.config.get("backup", {}).pop("password", None)  # only the lost stack can decrypt it
    for key in ("adopt", "adopted_certificates"):  # the advice has the administrator adopt a healthy cluster
        site.config.pop(key, None)
    site.stack, site.is_moving, site.backups = site.new_stack(), True, []
    return _up(site, "the state is lost, and a new stack has the same configuration")


@event(1.5, ends_round=True)
def authentication_switched_by_hand(site: Site, random: Random) -> str:
    name = _one_of(_running(site), random)
    if site.hosts.run(name, "etcdctl put by-hand 1").returncode:
        raise ImpossibleError
    return f"by hand on {name}: {site.hosts.run(name, SWITCH_AUTHENTICATION).stdout.splitlines()[-1:]}"


# Changes


def _change_setting(site: Site) -> str:
    settings = site.config["settings"]
    settings["snapshot_count"] = settings.get("snapshot_count", 10_000) + 1
    return "a setting is changed"


def _change_release(site: Site) -> str:
    now = site.applied["release"]["version"]
    if now == VERSIONS[-1]:
        site.config["release"] = release(VERSIONS[-2]) | {"downgrade": VERSIONS[-2].rpartition(".")[0]}
    else:
        site.config["release"] = release(VERSIONS[VERSIONS.index(now) + 1])
    return f"the release is changed from {now} to {site.config['release']['version']}"


def _add_member(site: Site, random: Random) -> str:
    name = _one_of(site.spare, random)
    if name in site.hosts.off:
        site.hosts.reinstall(name, new_key=True)
    site.members[name] = site.hosts.member(name)
    return f"{name} is added"


def _rebuild_member(site: Site, random: Random) -> str:
    name = _victim(site, random)
    site.members[name]["rebuild"] = site.members[name].get("rebuild", 0) + 1
    return f"{name} is rebuilt"


def _remove_member(site: Site, random: Random) -> str:
    if len(site.members) < 3:
        raise ImpossibleError
    name = _victim(site, random, site.members)
    del site.members[name]
    return f"{name} is removed"


def _renew_authorities(site: Site) -> str:
    """A renewal has four phases, and each later `pulumi up` does the next one."""
    if "adopt" in site.config:
        site.config["adopted_certificates"] = "replace"
        return "the certificates of the adopted cluster are to be replaced"
    if "certificates" in site.config:
        return "the next phase of the authorities is due"
    site.config["certificates"] = {"authority": {"generation": 2}}
    return "new authorities are asked for"


def _change_authentication(site: Site) -> str:
    site.config.setdefault("clients", deepcopy(CLIENTS))
    site.config["authentication"] = not site.config.get("authentication", True)
    return f"authentication is set to {site.config['authentication']}"


@event(1.5)
def authentication_changed(site: Site, random: Random) -> str:
    step = random.choice([0, 0, random.randint(1, 6)])
    description = _change_authentication(site) + f", and the run is killed in step {step}" * bool(step)
    return _up(site, description, lambda output: 0 < step <= len(STEP.findall(output)))


@event(1.5)
def rights_changed(site: Site, random: Random) -> str:
    access = {random.choice(["read", "write"]): [random.choice(["/calico/", "/service/"])]}
    site.config["authentication"] = True
    site.config["clients"] = CLIENTS | {"calico": {"access": access, "gateway": random.random() < 0.3}}
    return _up(site, f"calico gets {site.config['clients']['calico']}")


@event(1)
def maintained(site: Site, random: Random) -> str:
    command = random.choice(["defrag", "free-space", *["drill"] * bool(site.backups)])
    site.run(command)
    site.last = None  # he does not insist on it
    return f"{command} is asked for"


@event(1)
def setting_changed(site: Site, _: Random) -> str:
    return _up(site, _change_setting(site))


@event(1.5)
def change_fails(site: Site, _: Random) -> str:
    site.config["settings"]["heartbeat_interval"] = f"{REJECTED}ms"
    return _up(site, "a setting is changed to a value with which etcd does not start")


@event(1.5)
def change_pauses(site: Site, random: Random) -> str:
    if len(site.members) < 3:
        raise ImpossibleError
    site.config["pause_after"] = 1
    return _up(site, f"{random.choice([_change_setting, _change_release])(site)}, with a pause")


@event(1)
def release_changed(site: Site, _: Random) -> str:
    return _up(site, _change_release(site))


@event(1.5)
def member_added(site: Site, random: Random) -> str:
    return _up(site, _add_member(site, random))


@event(1)
def member_removed(site: Site, random: Random) -> str:
    return _up(site, _remove_member(site, random))


@event(1)
def member_rebuilt(site: Site, random: Random) -> str:
    return _up(site, _rebuild_member(site, random))


@event(1.5)
def authorities_renewed(site: Site, _: Random) -> str:
    return _up(site, _renew_authorities(site))


@event(2.5)
def up_killed(site: Site, random: Random) -> str:
    changes = [_change_setting, _change_release, _renew_authorities]
    changes += [lambda site, how=how: how(site, random) for how in (_add_member, _rebuild_member, _remove_member)]
    step, change = random.randint(1, 3), random.choice(changes)
    description = f"{change(site)}, and the run is killed in step {step}"
    return _up(site, description, lambda output: len(STEP.findall(output)) >= step)


# Backups and restores


@event(2)
def backup_made(site: Site, _: Random) -> str:
    if "backup" not in site.applied:
        site.config["backup"] = dict(BACKUP)
        site.run(*UP)
    if (done := site.run("backup")).code == 0:
        site.backups.append(done.json["id"])
    return "a backup is asked for"


def _restore(site: Site, random: Random) -> tuple[str, ...]:
    source = random.choice(["latest", site.backups[0]]) if site.backups else _one_of(site.holders, random)
    return ("restore", "--from", source)


@event(1.5)
def restored(site: Site, random: Random) -> str:
    site.run(*_restore(site, random))
    return "a restore is asked for"


@event(2)
def restore_killed(site: Site, random: Random) -> str:
    step, aborts = random.choice(RESTORE_STEPS), random.random() < 0.3
    site.run(*_restore(site, random), kill_at=lambda output: f"s  {step}" in output)
    if aborts:
        site.run("restore", "--abort")
    return f"a restore is killed at '{step}'{', and given up' if aborts else ''}"
