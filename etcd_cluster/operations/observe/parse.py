"""Parses the output of observe.sh. Pure."""

import json
from collections import defaultdict
from collections.abc import Mapping
from functools import cache
from typing import Any

import yaml

from etcd_cluster.etcd.firewall import files_digest, members_in
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.state import backups
from etcd_cluster.operations.state.observed import (
    EndpointStatus,
    Entry,
    Identity,
    InitialSettings,
    ObservedHost,
    ServedCertificate,
    Unit,
    Unreachable,
)
from etcd_cluster.operations.state.restores import RestoreRecord

try:
    from yaml import CSafeLoader as Loader
except ImportError:  # PyYAML without libyaml
    from yaml import SafeLoader as Loader  # type: ignore[assignment]

LINE = 300  # longer lines of the journal are cut after so many characters


def parse_host(member: Member, printed: str) -> ObservedHost | Unreachable:
    """The host whose script printed this; Unreachable if the output is not valid."""
    try:
        return _host(member, _values(printed))
    except (ValueError, KeyError, TypeError, AttributeError, yaml.YAMLError) as error:
        return Unreachable(
            name=member.name,
            reason=f"the output of 'observe' is not valid: {type(error).__name__}: {error}",
        )


def _values(printed: str) -> defaultdict[str, str]:
    """The values by name. A line with the mark and the name precedes each value. ValueError if the end is missing."""
    mark, _, rest = printed.partition("\n")
    if not mark or not rest.endswith(f"\n{mark} end\n"):
        raise ValueError("its end is missing")
    parts = [part.partition("\n") for part in f"\n{rest}".split(f"\n{mark} ")[1:]]
    return defaultdict(str, {name: value.strip() for name, _, value in parts})


def _host(member: Member, values: Mapping[str, str]) -> ObservedHost:
    (current, release), (last_good, last_good_release) = map(
        _links, (values["current"], values["last_good"])
    )
    size, free = [*values["disk"].split(), "0", "0"][:2]
    return ObservedHost(
        name=member.name,
        unit=_unit(values["unit"]),
        journal="\n".join(map(_plain, values["journal"].splitlines())),
        installed=not values["installed"],
        current=None if values["incomplete"] else current,
        release=release,
        last_good=last_good,
        last_good_release=last_good_release,
        running=values["running"] or None,
        restart=values["restart"] or None,
        identity=Identity.model_validate_json(values["identity"]) if values["identity"] else None,
        initial=_initial(values["initial"]),
        data=bool(values["data"]),
        unmounted=values["unmounted"],
        missing=tuple(values["missing"].splitlines()),
        has_wrong_owner=bool(values["wrong_owner"]),
        files=files_digest(values["files"]),
        peers=members_in(values["files"]),
        status=_status(values["status"]),
        entries=_entries(values["members"]),
        complaint=_complaint(values["status_error"] or values["members_error"]),
        served=tuple(map(ServedCertificate.read, values.get("served", "").splitlines())),
        clock=float(values["clock"]),
        disk_size=int(size) if size.isdigit() else 0,
        disk_free=int(free) if free.isdigit() else 0,
        snapshot_room=int(values["snapshot_room"]) if values["snapshot_room"] else None,
        boot=values["boot"],
        defragmenting=bool(values["defragmenting"]),
        defrag_problem=values["defrag_problem"][:LINE],
        backups=backups.parse_host_backups(values["backups"]),
        restore=RestoreRecord.read(
            values["prepared"],
            values["begun"],
            beside=bool(values["beside"]),
            undo=values["undo"],
            former_data_lost=bool(values["former_data"]),
        ),
    )


def _links(links: str) -> tuple[str | None, str | None]:
    """The names of a revision and of its release."""
    revision, release = [*links.splitlines(), "", ""][:2]
    return revision.rpartition("/")[2] or None, release.rpartition("/")[2] or None


def _plain(line: str) -> str:
    """A line of the journal. Of etcd's JSON lines only the level, the message and the error."""
    try:
        entry = json.loads(line)
        parts = [entry["level"], entry["msg"], *([entry["error"]] if entry.get("error") else [])]
        return ": ".join(map(str, parts))[:LINE]
    except (ValueError, KeyError, TypeError):
        return line[:LINE]


def _unit(shown: str) -> Unit:
    properties = dict(line.split("=", 1) for line in shown.splitlines() if "=" in line)
    return Unit(
        load=properties.get("LoadState", "not-found"),
        active=properties.get("ActiveState", "inactive"),
        sub=properties.get("SubState", "dead"),
        result=properties.get("Result", "success"),
        restarts=int(properties.get("NRestarts") or 0),
    )


@cache  # a health check reads the same text many times
def _initial(text: str) -> InitialSettings | None:
    if not text:
        return None
    block: dict[str, Any] = yaml.load(text, Loader=Loader)
    return InitialSettings(
        state=block["initial-cluster-state"],
        token=block["initial-cluster-token"],
        cluster=block["initial-cluster"],
    )


def _status(text: str) -> EndpointStatus | None:
    if not text:
        return None
    status = json.loads(text)[0]["Status"]
    header = status["header"]
    return EndpointStatus(
        cluster_id=f"{header['cluster_id']:x}",
        member_id=f"{header['member_id']:x}",
        leader=f"{status.get('leader', 0):x}",
        term=status.get("raftTerm", 0),
        index=status.get("raftIndex", 0),
        applied=status.get("raftAppliedIndex", 0),
        version=status["version"],
        db_size=status.get("dbSize", 0),
        db_used=status.get("dbSizeInUse", 0),
        learner=status.get("isLearner", False),
        storage=status.get("storageVersion", ""),
        downgrade=_downgrade(status.get("downgradeInfo") or {}),
        errors=tuple(status.get("errors") or ()),
        revision=header.get("revision", 0),
    )


def _downgrade(info: dict[str, Any]) -> str:
    return str(info.get("targetVersion", "")) if info.get("enabled") else ""


def _entries(text: str) -> tuple[Entry, ...] | None:
    if not text:
        return None
    entries = [
        Entry(
            id=f"{member['ID']:x}",
            name=member.get("name", ""),
            peer_url=(member.get("peerURLs") or [""])[0],
            client_url=(member.get("clientURLs") or [""])[0],
            learner=member.get("isLearner", False),
        )
        for member in json.loads(text)["members"]
    ]
    return tuple(sorted(entries, key=lambda entry: (entry.peer_url, entry.id)))


def _complaint(text: str) -> str:
    """The `error` of etcdctl's last JSON line, or that line."""
    last = text.splitlines()[-1] if text else ""
    try:
        return str(json.loads(last)["error"])
    except (ValueError, KeyError, TypeError):
        return last
