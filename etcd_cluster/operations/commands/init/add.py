"""`init --add`: the lines that add hosts to the members of a stack. It writes nothing."""

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from etcd_cluster.config.addresses import Address, parse_address
from etcd_cluster.config.host_keys import parse_host_key
from etcd_cluster.config.logins import Ssh
from etcd_cluster.config.namespace import NAMESPACE, set_secret_command
from etcd_cluster.config.schema_walk import key_path
from etcd_cluster.etcd.model import Malformed
from etcd_cluster.operations.commands.init import members
from etcd_cluster.operations.commands.init.addresses import choose_addresses
from etcd_cluster.operations.commands.init.folder import has_project
from etcd_cluster.operations.commands.init.identities import AGENT, LoginKey, candidate_keys
from etcd_cluster.operations.commands.init.logins import KeyNames, key_choices
from etcd_cluster.operations.commands.init.members import Keys, SurveyedHost
from etcd_cluster.operations.commands.init.passwords import read_password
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
    common: Keys = field(default_factory=dict)  # `ssh`, as the file has it
    ssh: Ssh | None = None  # with its secrets; None if they cannot be read


def member_lines(request: InitRequest) -> Answer:
    """The lines for `members`. What to do with them goes to standard error."""
    hosts = resolve_hosts(request.typed_hosts)
    stack = _read_stack(request.stack)
    ssh = stack.ssh or Ssh()
    stored = [
        LoginKey(_key_title(name), key, ssh.identity_file)
        for key, name in _key_names(ssh).items()
        if key or ssh.identity_file
    ]
    survey = Survey(
        candidate_keys(request.identity, hosts, stored),
        yes=request.yes,
        sudo_password=read_password(request.sudo_password_file) or ssh.sudo_password,
    )
    survey.trust_hosts(hosts)
    surveyed = survey.describe_hosts(hosts)
    members.common_architecture(surveyed)
    for host in surveyed:
        _refuse_member(host, stack)
    names = members.member_names(surveyed, stack.names)
    addresses = choose_addresses(surveyed, request, stack.addresses)
    choices = key_choices(survey.keys, _key_names(ssh))
    declared = {}
    for name, host, address in zip(names, surveyed, addresses, strict=True):
        declared[name] = members.member_keys(host, address, choices)
        password = survey.passwords.get(host.destination, survey.sudo_password)
        if host.destination.user != "root" and password != ssh.sudo_password:
            key = key_path(("ssh", "sudo_passwords", name))
            tell(f"Store the password of {name}:\n  {set_secret_command(key)}")
    tell(_advice(stack, declared, survey))
    declared = members.without_common(declared, stack.common)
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
    spec = current_config.read_spec(name, str(_value_at(file, "name")))
    return ExistingStack(
        file=file.name,
        names=tuple(map(str, declared)),
        addresses=addresses,
        host_keys=host_keys,
        common=_mapping_at(file, "ssh"),
        ssh=spec.ssh if spec else None,
    )


def _value_at(file: Path, key: str) -> object:
    config = project.read_yaml_mapping(file).get("config")
    return config.get(f"{NAMESPACE}:{key}") if isinstance(config, dict) else None


def _mapping_at(file: Path, key: str) -> Keys:
    value = _value_at(file, key)
    return value if isinstance(value, dict) else {}


def _key_names(ssh: Ssh) -> KeyNames:
    further = {key: name for name, key in ssh.private_keys.items() if key != ssh.private_key}
    return dict([(ssh.private_key, None), *further.items()])


def _key_title(name: str | None) -> str:
    return f"ssh.private_keys.{name} of the stack" if name else "the key of the stack"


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


def _advice(stack: ExistingStack, declared: Mapping[str, Keys], survey: Survey) -> str:
    lines = []
    size = len(stack.names) + len(declared)
    if stack.names and size % 2 == 0:
        lines.append(
            f"{size} members survive no more failures than {size - 1}. "
            "Add or remove one more member, or add even_size to the list `allow`."
        )
    for key in dict.fromkeys(survey.keys.values()):
        if stack.ssh and key.private_key not in _key_names(stack.ssh) and not key.identity_file:
            used = "ssh.private_key of the stack" if stack.ssh.private_key else AGENT.name
            lines.append(
                f"This login used {key.name}, but 'pulumi up' uses {used}. "
                "Make sure that the host accepts that key too."
            )
    routes = {"jump": "jump host", "proxy_command": "proxy command"}
    if not all(routes.keys() & keys.keys() for keys in declared.values()):
        lines += [
            f"This login used no {routes[route]}, but 'pulumi up' uses ssh.{route}."
            for route in routes.keys() & stack.common.keys()
        ]
    lines.append(f"Add these lines to {NAMESPACE}:members in {stack.file}. Then run 'pulumi up'.")
    return "\n".join(lines)
