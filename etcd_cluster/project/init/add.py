"""`init --add`: prints the configuration that adds hosts to a stack. It writes no files."""

from collections.abc import Mapping

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.command import Answer
from etcd_cluster.config.logins import Ssh
from etcd_cluster.config.namespace import set_secret_command
from etcd_cluster.project.init import members
from etcd_cluster.project.init.addresses import choose_addresses
from etcd_cluster.project.init.existing_stack import ExistingStack, read_stack
from etcd_cluster.project.init.identities import LoginKey, candidate_keys
from etcd_cluster.project.init.logins import KeyNames, key_choices
from etcd_cluster.project.init.members import Keys, SurveyedHost
from etcd_cluster.project.init.passwords import read_password
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.stack_file import members_text
from etcd_cluster.project.init.survey import Survey, resolve_hosts
from etcd_cluster.project.init.terminal import tell


def member_lines(request: InitRequest) -> Answer:
    """Inspect the hosts of `init --add`, and return their `members` entries as YAML or JSON."""
    hosts = resolve_hosts(request.typed_hosts)
    stack = read_stack(request.stack)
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
            command = set_secret_command("ssh", "sudo_passwords", name)
            tell(f"Store the password of {name}:\n  {command}")
    tell(_advice(stack, declared, survey))
    declared = members.without_common(declared, stack.common)
    if request.json:
        return Answer.of_json({"members": declared})
    return Answer(members_text(declared))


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
    lines = stack.size_advice(len(declared))
    for key in dict.fromkeys(survey.keys.values()):
        if stack.ssh and stack.ssh.private_key and not (key.private_key or key.identity_file):
            lines.append(
                f"This SSH connection used {key.name}, but 'pulumi up' uses ssh.private_key. "
                "Make sure that the host accepts that key too."
            )
    routes = {"jump": "jump host", "proxy_command": "proxy command"}
    if not all(routes.keys() & keys.keys() for keys in declared.values()):
        lines += [
            f"This SSH connection used no {routes[route]}, but 'pulumi up' uses ssh.{route}."
            for route in routes.keys() & stack.common.keys()
        ]
    lines.append(stack.members_advice)
    return "\n".join(lines)
