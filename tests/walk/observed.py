"""What observe.sh prints on a simulated host."""

import json

from etcd_cluster.state.inventory import MISSING_USER
from tests.helpers.machines import printed
from tests.walk.certificates import CLOCK
from tests.walk.configuration import GIB
from tests.walk.contents import Contents
from tests.walk.etcd import awaits_restore, minor
from tests.walk.world import Cluster, Machine, World

NO_PEER = '{"level":"warn","msg":"prober detected unhealthy status","error":"connection refused"}'


def observed(world: World, name: str, stores: list[str]) -> str:
    machine = world.machines[name]
    restore, is_mounted = machine.restore, machine.disk == "mounted"
    has_data = machine.data and not machine.is_unlinked
    had_data = restore.saved is not None and restore.saved.data is not None
    missing = [f"/opt/etcd/{store}" for store in stores if store not in machine.installed]
    recent = [one.names for one in machine.file_sets] if machine.restarts else ()
    values = {
        "clock": str(CLOCK),
        "unit": _unit(machine),
        "journal": _journal(machine),
        "frozen": "yes" if machine.frozen else "",
        "wrong_owner": "/opt/etcd/data" if machine.wrong_owner else "",
        "runs_as": ("UNKNOWN" if machine.wrong_owner else "etcd") if machine.running else "",
        "forcing": "/opt/etcd/cfg/etcd.yml" if machine.is_forced else "",
        "disabled": "" if machine.enabled else "etcd.service",
        "installed": "" if machine.installed else "no",
        "missing": "\n".join([*missing, *([MISSING_USER] if stores and not machine.has_user else [])]),
        "current": _links(machine.current),
        "settings": machine.current.names.settings if machine.current else "",
        "credentials": machine.current.names.credentials if machine.current else "",
        "current_restart": machine.current.names.restart if machine.current else "",
        **{f"{one}.crt": machine.current.files[one] for one in ("peer-ca", "client-ca") if machine.current},
        "file_sets": "\n".join(f"0 {one.release} {one.settings}" for one in recent),
        "last_good": _links(machine.last_good),
        "running": machine.running.id if machine.running else "",
        "restart": machine.running.names.restart if machine.running else "",
        "identity": machine.identity,
        "initial": machine.initial,
        "certificate": machine.served_files["server"] if machine.current else "",
        "rebuild": machine.rebuild,
        "restarts_due": machine.restarts_due,
        "prepared": restore.prepared,
        "begun": restore.begun,
        "undo": restore.undo,
        "former_data": "lost" if had_data and is_mounted and has_lost_previous_data(machine) else "",
        "beside": "there" if restore.beside and is_mounted else "",
        "files": machine.files,
        "peers": machine.files,
        "data": "there" if (has_data if is_mounted else machine.identity) else "",
        "unmounted": "/opt/etcd/data" if not is_mounted else "",
        "read_only": machine.read_only and ("/opt/etcd/data" if machine.has_data_disk else "/opt/etcd"),
        "disk": f"{100 * GIB} {0 if machine.full else 50 * GIB} 1000000 900000",
        "snapshot_room": str(50 * GIB),
        "boot": f"{name}{machine.boots or ''}",
        "backups": _backups(world, name) if machine.backups else "",
    }
    if machine.kept and machine.kept.stage:
        values["takeover"] = f"{machine.kept.stage} {machine.kept.token}"
        values["takeover_record"] = "" if machine.kept.stage == "taken" else machine.kept.record
    if has_data and is_mounted and not machine.opened:
        values["database"] = str(world.clusters[machine.data.cluster].size)
    if machine.opened:
        cluster = world.cluster_of(name)
        values["status"] = status_json(cluster, name, machine)
        if name not in cluster.voters:
            values["members_error"] = "Error: etcdserver: rpc not supported for learner"
        elif name not in cluster.joined:
            values["members_error"] = "Error: context deadline exceeded"
            values["journal"] = NO_PEER
        else:
            values["members"] = members_json(cluster)
    return printed(values)


def has_lost_previous_data(machine: Machine) -> bool:
    previous = machine.restore.saved.data
    return not machine.restore.previous and (machine.data is None or machine.data.cluster != previous.cluster)


def _backups(world: World, name: str) -> str:
    """The timer last ran while there was a quorum. The model has only the result that asks for a restore."""
    report: dict[str, object] = {"every": 3600}
    if world.machines[name].opened and awaits_restore(world, name):
        report["backup"] = {"time": CLOCK, "ended": "skipped", "reason": "restore one", "awaits_restore": True}
    return json.dumps(report)


def _journal(machine: Machine) -> str:
    if machine.opened or machine.frozen or not machine.current:
        return ""
    stopped = "" if machine.started else "Stopped etcd.service - etcd."
    return "\n".join(filter(None, ["Starting etcd.service - etcd...", machine.last_error, stopped]))


def _unit(machine: Machine) -> str:
    active, sub, result = "inactive", "dead", "success"
    if machine.error:
        active, sub, result = "activating", "auto-restart", "exit-code"
    elif machine.started:
        active, sub = ("active", "running") if machine.opened or machine.frozen else ("activating", "start")
    load, restarts = "loaded" if machine.current else "not-found", machine.restarts
    return f"LoadState={load}\nActiveState={active}\nSubState={sub}\nResult={result}\nNRestarts={restarts}"


def _links(file_set: Contents | None) -> str:
    return f"revisions/{file_set.id}\n../../releases/{file_set.names.release}" if file_set else ""


def status_json(cluster: Cluster, name: str, machine: Machine) -> str:
    has_leader = name in cluster.joined
    alarms = ["memberID:1 alarm:NOSPACE "] if cluster.alarm else []
    status = {
        "header": {"cluster_id": cluster.number, "member_id": machine.data.member, "revision": _revision(machine)},
        "leader": cluster.entries[cluster.leader].member if has_leader else 0,
        "raftIndex": _revision(machine),
        "raftAppliedIndex": _revision(machine),
        "version": machine.running.release,
        "dbSize": cluster.size,
        "isLearner": cluster.entries[name].learner,
        "errors": [*([] if has_leader else ["etcdserver: no leader"]), *alarms],
    }
    if minor(machine.running) > 5:
        status["storageVersion"] = f"3.{machine.data.minor}.0"
        status["downgradeInfo"] = {"enabled": bool(cluster.downgrade), "targetVersion": f"3.{cluster.downgrade}.0"}
    return json.dumps([{"Status": status}])


def _revision(machine: Machine) -> int:
    return 1 + len(machine.data.writes)


def members_json(cluster: Cluster) -> str:
    members = [
        {
            "ID": entry.member,
            "name": name if entry.started else "",
            "peerURLs": [f"https://{entry.address}:2380"],
            "clientURLs": [f"https://{entry.address}:2379"] if entry.started else [],
            "isLearner": entry.learner,
        }
        for name, entry in cluster.entries.items()
    ]
    return json.dumps({"members": members})
