"""Parses the output of observe.sh. Pure."""

import json
import re
from collections import defaultdict
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from typing import Any

import yaml

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.files import trust_digest
from etcd_cluster.etcd.firewall import addresses_in, files_digest, members_in
from etcd_cluster.etcd.members import Member
from etcd_cluster.observe.certificates import parse_certificates
from etcd_cluster.state.adoption.former_etcd import Takeover
from etcd_cluster.state.backups import reports as backups
from etcd_cluster.state.inventory import MISSING_USER
from etcd_cluster.state.observed import (
    EndpointStatus,
    Entry,
    Identity,
    InitialSettings,
    ObservedHost,
    ServedCertificate,
    Unit,
    Unreachable,
)
from etcd_cluster.state.restores import RestoreRecord

try:
    from yaml import CSafeLoader as Loader
except ImportError:  # PyYAML without libyaml
    from yaml import SafeLoader as Loader  # type: ignore[assignment]

LINE_LENGTH = 300  # longer lines of the journal are cut after so many characters
TRUST_BUNDLES = (paths.PEER_AUTHORITIES, paths.CLIENT_AUTHORITIES)


def parse_host(member: Member, printed: str) -> ObservedHost | Unreachable:
    """Parse the output of observe.sh. Return Unreachable if it is invalid."""
    try:
        return _build_host(member, _split_values(printed))
    except (*MALFORMED, yaml.YAMLError) as error:
        reason = f"the output of 'observe' is not valid: {type(error).__name__}: {error}"
        return Unreachable(name=member.name, reason=reason, has_run_script=True)


def _split_values(printed: str) -> defaultdict[str, str]:
    """Split the output of observe.sh into values by name. Raise ValueError if it is truncated.

    The first line of the output is a delimiter. Each value follows a line "DELIMITER NAME".
    """
    mark, _, rest = printed.partition("\n")
    if not mark or not rest.endswith(f"\n{mark} end\n"):
        raise ValueError("its end is missing")
    values: defaultdict[str, str] = defaultdict(str)
    for section in f"\n{rest}".split(f"\n{mark} ")[1:]:
        name, _, value = section.partition("\n")
        values[name] = value.strip()
    return values


def _build_host(member: Member, values: Mapping[str, str]) -> ObservedHost:
    current, release = _parse_links(values["current"])
    if values["incomplete"]:
        current = None
    last_good, last_good_release = _parse_links(values["last_good"])
    file_sets = re.findall(r"^\d+ (\S+) (\S+)$", values["file_sets"], re.MULTILINE)
    disk_size, disk_free, inodes, free_inodes = [*values["disk"].split(), "", "", "", ""][:4]
    return ObservedHost(
        name=member.name,
        unit=_parse_unit(values["unit"], values["jobs"]),
        journal="\n".join(map(shorten_journal_line, values["journal"].split("\n"))),
        installed=not values["installed"],
        current=current,
        release=release,
        settings=values["settings"],
        credentials=values["credentials"],
        trust=trust_digest({name: values[name] for name in TRUST_BUNDLES}),
        current_restart=values["current_restart"],
        last_good=last_good,
        last_good_release=last_good_release,
        earlier=tuple(pair for pair in file_sets if pair != (release, values["settings"])),
        running=values["running"] or None,
        restart=values["restart"] or None,
        identity=_parse_identity(values["identity"]),
        initial=_parse_initial(values["initial"]),
        data=bool(values["data"]),
        database_file=_number_or_zero(values["database"]),
        archives=tuple(values["archives"].splitlines()),
        rebuild=values["rebuild"],
        restarts_due=tuple(values["restarts_due"].split()),
        unmounted=values["unmounted"],
        read_only=values["read_only"],
        noexec=values["noexec"],
        reset_directory=values["reset_directory"],
        missing=tuple(values["missing"].splitlines()),
        has_wrong_owner=bool(values["wrong_owner"]),
        wrong_owner_of=values["wrong_owner"],
        lacks_user=MISSING_USER in values["missing"],
        runs_as_other=values["runs_as"] not in {"", "etcd"},
        disabled=tuple(values["disabled"].split()),
        forcing_files=tuple(values["forcing"].splitlines()),
        files=files_digest(values["files"]),
        peers=members_in(values["peers"]),
        peer_addresses=addresses_in(values["peers"]),
        status=parse_status(values["status"]),
        entries=parse_member_list(values["members"]),
        unstarted_voters=_parse_unstarted_voters(values["own_members"]),
        complaint=_complaint(values),
        served=tuple(map(ServedCertificate.read, values["served"].splitlines())),
        expired=tuple(values["expired"].split()),
        names=_certificate_names(values["certificate"]),
        addresses=tuple(re.findall(r"\binet6? ([^/\s]+)", values["addresses"])),
        clock=float(values["clock"]),
        disk_size=_number_or_zero(disk_size),
        disk_free=_number_or_zero(disk_free),
        inodes=_number_or_zero(inodes),
        free_inodes=_number_or_zero(free_inodes),
        snapshot_room=int(values["snapshot_room"]) if values["snapshot_room"] else None,
        boot=values["boot"],
        defragmenting=bool(values["defragmenting"]),
        frozen=bool(values["frozen"]),
        defrag_problem=values["defrag_problem"][:LINE_LENGTH],
        backups=backups.parse_host_backups(values["backups"]),
        restore=RestoreRecord.read(
            values["prepared"],
            values["begun"],
            beside=bool(values["beside"]),
            undo=values["undo"],
            former_data_lost=bool(values["former_data"]),
        ),
        has_other_etcd=bool(values["other_etcd"]),
        takeover=_parse_takeover(values["takeover"], values["takeover_record"]),
    )


@cache
def _certificate_names(text: str) -> tuple[str, ...]:
    """Return the DNS names of the first certificate, or () if it is missing or damaged."""
    return next((one.names for one in parse_certificates(text.encode())), ())


def _parse_takeover(stage_and_token: str, record: str) -> Takeover | None:
    if not stage_and_token:
        return None
    stage, token = stage_and_token.split()
    former = json.loads(record) if record else None
    return Takeover.model_validate({"stage": stage, "token": token, "former": former})


def _number_or_zero(text: str) -> int:
    return int(text) if text.isdigit() else 0


def _parse_links(links: str) -> tuple[str | None, str | None]:
    """Return the directory names of a file set and its etcd release from two symlink targets."""
    file_set_path, release_path = [*links.splitlines(), "", ""][:2]
    file_set = file_set_path.rpartition("/")[2]
    release = release_path.rpartition("/")[2]
    return file_set or None, release or None


def shorten_journal_line(line: str) -> str:
    """Truncate a journal line, reducing etcd's JSON to the level, message and error."""
    with suppress(ValueError, KeyError, TypeError):
        entry = json.loads(line)
        error = f": {entry['error']}" if entry.get("error") else ""
        line = f"{entry['level']}: {entry['msg']}{error}"
    return line[:LINE_LENGTH].replace("\n", " ")


def _parse_unit(text: str, jobs: str) -> Unit:
    properties = dict(line.split("=", 1) for line in text.splitlines() if "=" in line)
    return Unit(
        load=properties.get("LoadState", "not-found"),
        active=properties.get("ActiveState", "inactive"),
        sub=properties.get("SubState", "dead"),
        result=properties.get("Result", "success"),
        restarts=int(properties.get("NRestarts") or 0),
        has_job=bool(properties.get("Job")),
        busy_units=tuple(re.findall(r"^ *\d+ +(\S+) +\S+ +running", jobs, re.MULTILINE)),
    )


def _parse_identity(text: str) -> Identity | None:
    if not text:
        return None
    return Identity.model_validate_json(text)


@cache  # a health check reads the same text many times
def _parse_initial(text: str) -> InitialSettings | None:
    if not text:
        return None
    keys: dict[str, Any] = yaml.load(text, Loader=Loader)
    return InitialSettings(
        state=keys["initial-cluster-state"],
        token=keys["initial-cluster-token"],
        cluster=keys["initial-cluster"],
    )


def parse_status(text: str) -> EndpointStatus | None:
    """Parse the JSON of `etcdctl endpoint status`. Return None for empty text."""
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
        downgrade=_downgrade_target(status.get("downgradeInfo") or {}),
        errors=tuple(status.get("errors") or ()),
        revision=header.get("revision", 0),
    )


def _downgrade_target(info: dict[str, Any]) -> str:
    return str(info.get("targetVersion", "")) if info.get("enabled") else ""


def parse_member_list(text: str) -> tuple[Entry, ...] | None:
    """Parse the JSON of `etcdctl member list`. Return None for empty text."""
    if not text:
        return None
    entries = map(_parse_entry, json.loads(text)["members"])
    return tuple(sorted(entries, key=lambda entry: (entry.peer_url, entry.id)))


def _parse_entry(member: dict[str, Any]) -> Entry:
    return Entry(
        id=f"{member['ID']:x}",
        name=member.get("name", ""),
        peer_url=(member.get("peerURLs") or [""])[0],
        client_url=(member.get("clientURLs") or [""])[0],
        learner=member.get("isLearner", False),
    )


def _parse_unstarted_voters(response: str) -> tuple[str, ...]:
    """Return the peer URLs of the voters without a name in etcd's HTTP response for /members."""
    try:
        members = json.loads(response.rpartition("\n")[2])
    except ValueError:  # not asked, or no answer
        return ()
    unstarted = [member for member in members if not member.get("name")]
    return tuple(member["peerURLs"][0] for member in unstarted if not member.get("isLearner"))


def _complaint(values: Mapping[str, str]) -> str:
    """Return why the member does not answer; empty if that is not known."""
    if values["other_port"]:
        return (
            "etcd was started with another ports.client, which cannot change in a running cluster: "
            "restore the previous value"
        )
    if expired := values["expired"].split():
        return f"its {expired[-1]} certificate has expired"
    return parse_etcdctl_error(values["status_error"] or values["members_error"])


def parse_etcdctl_error(text: str) -> str:
    """Return the `error` field of etcdctl's last line, or the whole line if it has none."""
    if not text:
        return ""
    last_line = text.splitlines()[-1]
    try:
        return str(json.loads(last_line)["error"])
    except ValueError, KeyError, TypeError:
        return last_line
