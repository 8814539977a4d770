"""The valid parts of a configuration. Rules about several keys check these parts."""

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar

from pydantic import BaseModel, ValidationError, create_model

from etcd_cluster.config.backup import BackupConfig
from etcd_cluster.config.certificates import Certificates
from etcd_cluster.config.errors import Violation
from etcd_cluster.config.files import Files
from etcd_cluster.config.hosts import HypervisorSpec, Image, LibvirtMember, MachineSpec, SshMember
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.schema import Configuration, PortsConfig, Ssh
from etcd_cluster.etcd.settings import Settings

M = TypeVar("M", bound=BaseModel)


@dataclass(frozen=True, kw_only=True)
class Draft:
    """The parts. A value with an error is no attribute of its part, and a part that is not a mapping is missing."""

    files: Files
    secrets: frozenset[str]  # top-level keys that are secrets
    has_members: bool  # `members` is a mapping, empty or not
    member_names: tuple[str, ...]  # all of them, valid or not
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
    backup: BackupConfig | None = None
    pause_after: int = 0
    allow: frozenset[str] = frozenset()

    @property
    def vm_members(self) -> Mapping[str, LibvirtMember]:
        """The members on VMs."""
        return {name: one for name, one in self.members.items() if isinstance(one, LibvirtMember)}

    def without(self, part: object) -> "Draft":
        """The draft without this part."""
        rest: dict[str, Any] = {
            one.name: _without(getattr(self, one.name), part) for one in fields(self)
        }
        return Draft(**rest)


def apply_rule(rule: Callable[[Draft], Iterable[Violation]], draft: Draft) -> list[Violation]:
    """The errors that a rule finds. If the rule reads a value with an error, it runs again without that part."""
    try:
        return list(rule(draft))
    except AttributeError as unknown:
        rest = draft.without(unknown.obj)
        if rest == draft:
            raise
        return apply_rule(rule, rest)


def _without(value: object, part: object) -> object:
    if isinstance(value, Mapping):
        return {name: one for name, one in value.items() if one is not part}
    return None if value is part else value


def parse_draft(raw: Mapping[str, object], *, files: Files, secrets: frozenset[str]) -> Draft:
    """The valid values of each part, of each member and of each hypervisor."""
    members, hypervisors = _entries(raw.get("members")), _entries(raw.get("hypervisors"))
    consents, pause_after = raw.get("allow"), raw.get("pause_after")
    return Draft(
        files=files,
        secrets=secrets,
        has_members=isinstance(raw.get("members"), Mapping),
        member_names=tuple(members),
        hypervisor_names=tuple(hypervisors),
        members=_valid_entries(members, _member),
        hypervisors=_valid_entries(hypervisors, lambda one: _valid(one, HypervisorSpec)),
        release=_part(raw, "release", ReleaseSource),
        image=_part(raw, "image", Image),
        has_image=raw.get("image") is not None,
        machine=_part(raw, "machine", MachineSpec),
        ssh=_part(raw, "ssh", Ssh),
        ports=_part(raw, "ports", PortsConfig),
        has_metrics_networks=bool(raw.get("metrics_networks")),
        settings=_part(raw, "settings", Settings),
        certificates=_part(raw, "certificates", Certificates),
        backup=_part(raw, "backup", BackupConfig),
        pause_after=pause_after if isinstance(pause_after, int) else 0,
        allow=frozenset(str(one) for one in consents)
        if isinstance(consents, list)
        else frozenset(),
    )


def _entries(raw: object) -> Mapping[str, object]:
    return {str(name): value for name, value in raw.items()} if isinstance(raw, Mapping) else {}


def _valid_entries(
    raw: Mapping[str, object], read: Callable[[object], M | None]
) -> Mapping[str, M]:
    tried = {name: read(value) for name, value in raw.items()}
    return {name: value for name, value in tried.items() if value is not None}


def _member(raw: object) -> LibvirtMember | SshMember | None:
    kind = raw.get("kind") if isinstance(raw, Mapping) else None
    if kind == "libvirt":
        return _valid(raw, LibvirtMember)
    return _valid(raw, SshMember) if kind == "ssh" else None


def _part(raw: Mapping[str, object], key: str, model: type[M]) -> M | None:
    if key in raw:
        return _valid(raw[key], model)
    default = Configuration.model_fields[key].get_default()
    return default if isinstance(default, model) else None


def _valid(raw: object, model: type[M]) -> M | None:
    """The model without the attributes that have errors; None if `raw` is not a mapping."""
    if not isinstance(raw, Mapping):
        return None
    try:
        return model.model_validate_json(json.dumps(raw))
    except ValidationError as error:
        wrong = {str(one["loc"][0]) for one in error.errors()}
    fields = model.model_fields.keys()
    if wrong - fields:  # a misspelt key may stand for any of the missing ones
        wrong |= fields - raw.keys()
    # These become optional fields of any type, and are deleted afterwards.
    anything: dict[str, Any] = dict.fromkeys(wrong & fields, (object, None))
    rest = {key: value for key, value in raw.items() if key not in wrong}
    valid = create_model(model.__name__, __base__=model, **anything).model_validate_json(
        json.dumps(rest)
    )
    for name in anything:
        del valid.__dict__[name]
    return valid
