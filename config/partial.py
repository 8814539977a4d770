"""Extracts the valid parts of a configuration, so that cross-key rules run despite errors."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, TypeGuard

from pydantic import BaseModel, ValidationError, create_model

from etcd_cluster.config.backup import BackupConfig
from etcd_cluster.config.certificates import Certificates
from etcd_cluster.config.clients import ClientConfig
from etcd_cluster.config.files import Files
from etcd_cluster.config.hosts import HypervisorSpec, Image, LibvirtMember, MachineSpec, SshMember
from etcd_cluster.config.logins import Ssh
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.schema import Configuration, PortsConfig
from etcd_cluster.etcd.settings import Settings


@dataclass(frozen=True, kw_only=True)
class Draft:
    """A partly valid configuration, on which the validation rules run despite other errors.

    An invalid value is missing from its section, so reading it raises AttributeError. A rule
    therefore names the keys that it needs, with `has_valid` or `valid_entries`. A section that is
    not a mapping is None.
    """

    files: Files
    secrets: frozenset[str]  # top-level keys that are secrets
    has_members: bool  # `members` is a mapping, empty or not
    member_names: tuple[str, ...]  # including members with errors
    hypervisor_names: tuple[str, ...]
    members: Mapping[str, LibvirtMember | SshMember] = field(default_factory=dict)
    hypervisors: Mapping[str, HypervisorSpec] = field(default_factory=dict)
    release: ReleaseSource | None = None
    image: Image | None = None
    has_image: bool = False
    machine: MachineSpec | None = None
    ssh: Ssh | None = None
    ports: PortsConfig | None = None
    has_metrics_networks: bool = False
    settings: Settings | None = None
    certificates: Certificates | None = None
    clients: Mapping[str, ClientConfig] = field(default_factory=dict)
    declared_clients: tuple[str, ...] = ()  # the names in `clients`, valid or not
    authentication: bool = False
    backup: BackupConfig | None = None
    pause_after: int = 0
    allow: frozenset[str] = frozenset()

    @property
    def vm_members(self) -> Mapping[str, LibvirtMember]:
        """The members on VMs."""
        return {name: one for name, one in self.members.items() if isinstance(one, LibvirtMember)}

    @property
    def ssh_members(self) -> Mapping[str, SshMember]:
        """The members on existing hosts."""
        return {name: one for name, one in self.members.items() if isinstance(one, SshMember)}


def has_valid[M: BaseModel](part: M | None, *keys: str) -> TypeGuard[M]:
    """Return whether a section or entry of a draft exists, and none of these keys is invalid.

    A rule calls this for every key before it reads the value, and skips its check otherwise. The
    invalid value is already reported as an error.
    """
    if part is None:
        return False
    invalid_keys = type(part).model_fields.keys() - vars(part)
    return invalid_keys.isdisjoint(keys)


def valid_entries[M: BaseModel](entries: Mapping[str, M], *keys: str) -> dict[str, M]:
    """Return the members, hypervisors or clients in which none of these keys is invalid."""
    return {name: entry for name, entry in entries.items() if has_valid(entry, *keys)}


def parse_draft(raw: Mapping[str, object], *, files: Files, secrets: frozenset[str]) -> Draft:
    """Build a Draft from the valid values of each section, member, hypervisor and client."""
    members = _entries(raw.get("members"))
    hypervisors = _entries(raw.get("hypervisors"))
    pause_after = raw.get("pause_after")
    return Draft(
        files=files,
        secrets=secrets,
        has_members=isinstance(raw.get("members"), Mapping),
        member_names=tuple(members),
        hypervisor_names=tuple(hypervisors),
        members=_parse_entries(members, _parse_member),
        hypervisors=_parse_entries(hypervisors, _parse_hypervisor),
        release=_parse_part(raw, "release", ReleaseSource),
        image=_parse_part(raw, "image", Image),
        has_image=raw.get("image") is not None,
        machine=_parse_part(raw, "machine", MachineSpec),
        ssh=_parse_part(raw, "ssh", Ssh),
        ports=_parse_part(raw, "ports", PortsConfig),
        has_metrics_networks=bool(raw.get("metrics_networks")),
        settings=_parse_part(raw, "settings", Settings),
        certificates=_parse_part(raw, "certificates", Certificates),
        clients=_parse_entries(_entries(raw.get("clients")), _parse_client),
        declared_clients=tuple(_entries(raw.get("clients"))),
        authentication=raw.get("authentication") is True,
        backup=_parse_part(raw, "backup", BackupConfig),
        pause_after=pause_after if isinstance(pause_after, int) else 0,
        allow=_consents(raw.get("allow")),
    )


def _consents(raw: object) -> frozenset[str]:
    if not isinstance(raw, list):
        return frozenset()
    return frozenset(map(str, raw))


def _entries(raw: object) -> Mapping[str, object]:
    if not isinstance(raw, Mapping):
        return {}
    return {str(name): value for name, value in raw.items()}


def _parse_entries[M: BaseModel](
    raw: Mapping[str, object], parse_entry: Callable[[object], M | None]
) -> Mapping[str, M]:
    entries = {}
    for name, value in raw.items():
        entry = parse_entry(value)
        if entry is not None:
            entries[name] = entry
    return entries


def _parse_member(raw: object) -> LibvirtMember | SshMember | None:
    match raw:
        case {"kind": "libvirt"}:
            return _partial_model(raw, LibvirtMember)
        case {"kind": "ssh"}:
            return _partial_model(raw, SshMember)
        case _:
            return None


def _parse_hypervisor(raw: object) -> HypervisorSpec | None:
    return _partial_model(raw, HypervisorSpec)


def _parse_client(raw: object) -> ClientConfig | None:
    return _partial_model(raw, ClientConfig)


def _parse_part[M: BaseModel](raw: Mapping[str, object], key: str, model: type[M]) -> M | None:
    if key in raw:
        return _partial_model(raw[key], model)
    default = Configuration.model_fields[key].get_default()
    return default if isinstance(default, model) else None


def _partial_model[M: BaseModel](raw: object, model: type[M]) -> M | None:
    """Parse a model, omitting its invalid attributes. Return None if `raw` is not a mapping."""
    if not isinstance(raw, Mapping):
        return None
    try:
        return model.model_validate_json(json.dumps(raw))
    except ValidationError as error:
        wrong_keys = {str(detail["loc"][0]) for detail in error.errors()}
    field_names = model.model_fields.keys()
    if wrong_keys - field_names:  # a misspelt key may stand for any of the missing ones
        wrong_keys |= field_names - raw.keys()
    # These become optional fields of any type, and are deleted afterwards.
    placeholders: dict[str, Any] = dict.fromkeys(wrong_keys & field_names, (object, None))
    lenient_model = create_model(model.__name__, __base__=model, **placeholders)
    valid_values = {key: value for key, value in raw.items() if key not in wrong_keys}
    part = lenient_model.model_validate_json(json.dumps(valid_values))
    for name in placeholders:
        del part.__dict__[name]
    return part
