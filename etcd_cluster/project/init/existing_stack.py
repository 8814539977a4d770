"""Reads this project's existing stacks. It skips invalid values, which `pulumi up` reports."""

import json
import os
import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.config_model import Malformed
from etcd_cluster.common.invocation import SUBJECT, quoted_pulumi
from etcd_cluster.config.addresses import Address, parse_address
from etcd_cluster.config.host_keys import parse_host_key
from etcd_cluster.config.hosts import HypervisorSpec
from etcd_cluster.config.logins import Ssh
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.project.init.folder import has_project
from etcd_cluster.project.init.members import Keys
from etcd_cluster.stack import current_config, project
from etcd_cluster.stack.selected_stack import read_selected_stack
from etcd_cluster.stack.stack_files import stack_subject


@dataclass(frozen=True, kw_only=True)
class ExistingStack:
    """The configuration of an existing stack. Outside a project, all fields have their defaults."""

    file: str = "Pulumi.<stack>.yaml"
    names: tuple[str, ...] = ()
    addresses: Mapping[Address, str] = field(default_factory=dict)  # to the name of the member
    host_keys: Mapping[str, str] = field(default_factory=dict)  # to the name of the member
    common: Keys = field(default_factory=dict)  # `ssh`, as the file has it
    ssh: Ssh | None = None  # with its secrets; None if they cannot be read
    hypervisors: dict[str, HypervisorSpec] = field(default_factory=dict)

    @property
    def members_advice(self) -> str:
        """The instruction that says where to paste the entries of new members."""
        return (
            f"Add these lines to {NAMESPACE}:members in {self.file}. "
            f"Then run {quoted_pulumi('up')}."
        )

    def size_advice(self, added: int) -> list[str]:
        """Return a warning line if `added` more members make the member count even, else []."""
        size = len(self.names) + added
        if not self.names or size % 2:
            return []
        advice = "Add or remove one more member, or add even_size to the list `allow`."
        return [f"{size} members survive no more failures than {size - 1}. {advice}"]


def read_stack(name: str) -> ExistingStack:
    """Read the configuration of the stack `name`, else of the selected stack, if in a project.

    Later advice refers to that stack.
    """
    if not name and not has_project():
        return ExistingStack()
    name = name or read_selected_stack()
    SUBJECT.set(stack_subject(name))
    file = project.configuration_file(name)
    if not file.is_file():
        raise InvalidInputError(f"this project has no {file.name}. Correct --stack.")
    declared = _mapping_at(file, "members")
    host_keys = {}
    for member, keys in declared.items():
        with suppress(Malformed, LookupError, TypeError):  # VMs have no host key here
            host_keys[parse_host_key(str(keys["host_key"]))] = str(member)
    spec = current_config.read_spec(name, str(_value_at(file, "name")))
    return ExistingStack(
        file=file.name,
        names=tuple(map(str, declared)),
        addresses=_addresses(file),
        host_keys=host_keys,
        common=_mapping_at(file, "ssh"),
        ssh=spec.configuration.ssh if spec else None,
        hypervisors=_hypervisors(file),
    )


def project_addresses() -> dict[Address, str]:
    """Return the member at each IP address in the project's stack files, including unbuilt VMs."""
    return {
        address: f"{member} in {file.name}"
        for file in _stack_files()
        for address, member in _addresses(file).items()
    }


def is_unrelated_project() -> bool:
    """Return whether this is a Pulumi project in which nothing refers to this tool."""
    files = [*Path().glob("*.py"), *Path().glob("Pulumi*.y*ml"), *_stack_files()]
    texts = (file.read_bytes() for file in files if os.access(file, os.R_OK) and file.is_file())
    return has_project() and not any(re.search(b"etcd[-_]cluster", text) for text in texts)


def _stack_files() -> list[Path]:
    if not has_project():
        return []
    return sorted(project.configuration_file("any").parent.glob("Pulumi.*.y*ml"))


def _addresses(file: Path) -> dict[Address, str]:
    addresses = {}
    for member, keys in _mapping_at(file, "members").items():
        with suppress(Malformed, LookupError, TypeError):
            addresses[parse_address(keys["address"])] = str(member)
    return addresses


def _hypervisors(file: Path) -> dict[str, HypervisorSpec]:
    hypervisors = {}
    for name, keys in _mapping_at(file, "hypervisors").items():
        with suppress(ValueError, TypeError):
            text = json.dumps(normalize_mapping(dict(keys), HypervisorSpec))
            hypervisors[str(name)] = HypervisorSpec.model_validate_json(text)
    return hypervisors


def _value_at(file: Path, key: str) -> object:
    config = project.read_yaml_mapping(file).get("config")
    return config.get(f"{NAMESPACE}:{key}") if isinstance(config, dict) else None


def _mapping_at(file: Path, key: str) -> Keys:
    value = _value_at(file, key)
    return value if isinstance(value, dict) else {}
