"""Turns an observation into facts that machines and the model of the walk must agree on. Pure.

IDs, digests and sizes differ, so of most fields only their presence counts. A new field is compared by itself.
"""

from etcd_cluster.state.causes import DAMAGE
from etcd_cluster.state.health import is_down
from etcd_cluster.state.journal import last_attempt
from etcd_cluster.state.observed import Observation, ObservedHost

OF_PROCESS = {"running", "restart", "status", "entries", "complaint", "served", "journal", "is down"}
OF_JOURNAL = {"journal has damage", "journal has a full disk"}


def differences(on_machines: Observation, in_model: Observation) -> list[str]:
    real, model = _facts(on_machines), _facts(in_model)
    names = on_machines.reached.keys() & in_model.reached
    by_chance = {(name, fact) for name in names for fact in _left_to_chance(on_machines, in_model[name])}
    return [
        f"{', '.join(key)}: {real.get(key)} on machines, {model.get(key)} in the model"
        for key in real | model
        if real.get(key) != model.get(key) and key not in by_chance
    ]


def _left_to_chance(seen: Observation, simulated: ObservedHost) -> set[str]:
    """The facts that depend on the very moment at which a machine was read. In the model, a start takes no time."""
    host = seen[simulated.name]
    unit, facts = host.unit, _facts_of_host(host, seen)
    if unit.sub.startswith("start") and not unit.restarts:
        return OF_PROCESS | OF_JOURNAL | {"data"}
    if simulated.unit.has_failed and unit.restarts and not unit.has_failed:  # systemd tries again every ten seconds
        return OF_PROCESS | OF_JOURNAL | {"has ended by itself"}
    # Later lines can hide the error of a removed member. The model always has it, which is the harder case.
    return set() if facts["is listed"] else {name for name in OF_JOURNAL if not facts[name]}


def _facts(seen: Observation) -> dict[tuple[str, str], object]:
    away = {(host.name, "unreachable"): (host.refused, host.has_other_host_key, host.vote) for host in seen.unreachable}
    reached = {(host.name, name): value for host in seen.hosts for name, value in _facts_of_host(host, seen).items()}
    return away | reached


def _facts_of_host(host: ObservedHost, seen: Observation) -> dict[str, object]:
    unit, status = host.unit, host.status
    attempt = last_attempt(host)
    return {name: bool(getattr(host, name)) for name in ObservedHost.model_fields} | {
        "unit": unit.load,
        "is started": unit.is_started,
        "is down": is_down(host),
        "has ended by itself": not status and (unit.has_failed or unit.restarts > 0),
        "journal has damage": any(map(DAMAGE.match, attempt.splitlines())),
        "journal has a full disk": "no space left on device" in attempt,
        "initial": host.initial and host.initial.state,
        "peers": set(host.peers),  # the model gives a new host the address of the previous one
        "names": set(host.names) - {"localhost", host.name},
        "is listed": host.identity and host.identity.member_id in {entry.id for entry in seen.member_list},
        "entries": host.entries and sorted("a learner" if entry.learner else entry.name for entry in host.entries),
        "status": status and (status.leader != "0", status.learner, "NOSPACE" in str(status.errors)),
        "served": [(one.port, bool(one.serial), one.is_wrong) for one in host.served],
        "restore": host.restore and (host.restore.begun, host.restore.beside, host.restore.undo),
    }
