"""The command lines that an administrator types in a walk.

They are made from the catalog: the example in each command's --help, with some of its switches. So a new command or
switch is part of the walk, unless it is listed here with a reason.
"""

import re
import shlex
from functools import cache
from random import Random

from etcd_cluster.cli.shared.arguments import command_parser
from etcd_cluster.cli.shared.catalog import MODULES, load_command
from tests.walk.commands import Line

NOT_TYPED = {
    "they use no stack's hosts": "init bundle help compare promote",
    "it runs `pulumi preview`, which each `pulumi up` of a walk includes": "preview",
    "the process becomes etcdctl": "etcdctl run-etcdctl",
    "they take their input only from Pulumi, and have no --stack": "relay vm-address",
}
TYPED = tuple(name for name in MODULES if name not in " ".join(NOT_TYPED.values()).split())
ENDLESS = {"--watch"}
CONSENT = "--yes"  # nobody can answer a question


def example(name: str, member: str) -> Line:
    """Return the command's example for this member, without the stack."""
    text = load_command(name).example.replace("--stack production", "")
    arguments = [member if re.fullmatch(r"m\d", word) else word for word in shlex.split(text)]
    return (name, *dict.fromkeys([*arguments, *{CONSENT}.intersection(switches(name))]))


@cache
def switches(name: str) -> tuple[str, ...]:
    """Return the options without a value that the command's --help lists."""
    usage = command_parser(load_command(name)).format_usage()
    return tuple(one for one in re.findall(r"\[(--[\w-]+)\]", usage) if one not in ENDLESS)


def random_line(name: str, members: list[str], random: Random) -> Line:
    """Return the command's example for one of the members. Every third line gets an additional switch."""
    line = example(name, random.choice(members))
    others = [one for one in switches(name) if one not in line]
    if others and random.random() < 1 / 3:
        line += (random.choice(others),)
    return tuple(random.choice([word, *members]) if word == "latest" else word for word in line)
