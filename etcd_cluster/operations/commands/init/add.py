"""`init --add`: the lines that add hosts to the members of a stack. It writes nothing."""

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from etcd_cluster.config.addresses import Address, parse_address
from etcd_cluster.config.host_keys import parse_host_key
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.etcd.model import Malformed
from etcd_cluster.operations.commands.init import members
from etcd_cluster.operations.commands.init.addresses import choose_addresses
from etcd_cluster.operations.commands.init.folder import has_project
from etcd_cluster.operations.commands.init.identities import AGENT, LoginKey, candidate_keys
from etcd_cluster.operations.commands.init.members import Keys, SurveyedHost
from etcd_cluster.operations.commands.init.request import InitRequest
from etcd_cluster.operations.commands.init.stack_file import members_text
from etcd_cluster.operations.commands.init.survey import Survey, resolve_hosts
from etcd_cluster.operations.commands.init.terminal import tell
from etcd_cluster.operations.commands.shared.declaration import Answer
from etcd_cluster.operations.commands.shared.selected_stack import read_selected_stack
from etcd_cluster.operations.errors import InvalidInputError
from etcd_cluster.operations.stack import current_config, project


@dataclass(frozen=True, kw_only=True)
class ExistingStack:
    """What the configuration of a stack has. Outside of a project, nothing is known."""

    file: str = "Pulumi.<stack>.yaml"
    names: tuple[str, ...] = ()
    addresses: Mapping[Address, str] = field(default_factory=dict)  # to the name of the member
    host_keys: Mapping[str, str] = field(default_factory=dict)  # to the name of the member
    jump: Keys | None = None
    key: LoginKey | None = None  # None if it cannot be read


def member_lines(request: InitRequest) -> Answer:
    """The lines for `members`. What to do with them goes to standard error."""
    hosts = resolve_hosts(request.typed_hosts)
    stack = _read_stack(request.stack)
    stored = [stack.key] if stack.key and stack.key.private_key else []
    survey = Survey(candidate_keys(request.identity, hosts, stored), yes=request.yes)
    survey.trust_hosts(hosts)
    key, surveyed = survey.describe_hosts(hosts)
    members.common_architecture(surveyed)
    for host in surveyed:
        _refuse_member(host, stack)
    names = members.member_names(surveyed, stack.names)
    addresses = choose_addresses(surveyed, request, stack.addresses)
    declared = dict(zip(names, map(members.member_keys, surveyed, addresses), strict=True))
    tell(_advice(stack, declared, key))
    declared = members.without_jump(declared, stack.jump)
    if request.json:
        return Answer(json.dumps({"members": declared}, indent=2))
    return Answer(members_text(declared))


def _read_stack(name: str) -> ExistingStack:
    if not name and not has_project():
        return ExistingStack()
    name = name or read_selected_stack()
    file = project.configuration_file(name)
    if not file.is_file():
        raise InvalidInputError(f"this project has no {file.name}. Correct --stack.")
    declared = _mapping_at(file, "members")
    addresses = {}
    host_keys = {}
    for member, keys in declared.items():
        # `pulumi up` reports what is wrong. VMs have no host key here.
        with suppress(Malformed, LookupError, TypeError):
            addresses[parse_address(keys["address"])] = str(member)
            host_keys[parse_host_key(str(keys["host_key"]))] = str(member)
    return ExistingStack(
        file=file.name,
        names=tuple(map(str, declared)),
        addresses=addresses,
        host_keys=host_keys,
        jump=_mapping_at(file, "ssh").get("jump"),
        key=_stack_key(name, str(_value_at(file, "name"))),
    )


def _value_at(file: Path, key: str) -> object:
    config = project.read_yaml_mapping(file).get("config")
    return config.get(f"{NAMESPACE}:{key}") if isinstance(config, dict) else None


def _mapping_at(file: Path, key: str) -> Keys:
    value = _value_at(file, key)
    return value if isinstance(value, dict) else {}


def _stack_key(stack: str, cluster: str) -> LoginKey | None:
    spec = current_config.read_spec(stack, cluster)
    if spec is None:
        return None
    private_key = spec.ssh.private_key
    return LoginKey("ssh.private_key of the stack", private_key) if private_key else AGENT


def _refuse_member(host: SurveyedHost, stack: ExistingStack) -> None:
    if name := stack.host_keys.get(host.host_key):
        raise InvalidInputError(
            f"{host.destination.typed} is the host of the member {name} in {stack.file}: "
            "it has the same host key.\nName another host."
        )
    for address in host.description.devices:
        if name := stack.addresses.get(address.ip):
            raise InvalidInputError(
                f"{host.destination.typed} has {address.ip}, the address of the member {name} in "
                f"{stack.file}.\nIf this host was reinstalled, write its new key into `host_key` "
                f"of {name}:\n  {host.host_key}"
            )


def _advice(stack: ExistingStack, declared: Mapping[str, Keys], key: LoginKey) -> str:
    lines = []
    size = len(stack.names) + len(declared)
    if stack.names and size % 2 == 0:
        lines.append(
            f"{size} members survive no more failures than {size - 1}. "
            "Add or remove one more member, or add even_size to the list `allow`."
        )
    if stack.key and stack.key.name != key.name:
        lines.append(
            f"This login used {key.name}, but 'pulumi up' uses {stack.key.name}. "
            "Make sure that the host accepts that key too."
        )
    if stack.jump and not all("jump" in keys for keys in declared.values()):
        lines.append("This login used no jump host, but 'pulumi up' uses ssh.jump.")
    lines.append(f"Add these lines to {NAMESPACE}:members in {stack.file}. Then run 'pulumi up'.")
    return "\n".join(lines)
