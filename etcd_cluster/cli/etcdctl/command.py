"""`etcdctl`: runs etcdctl against a stack's cluster, with the admin certificate."""

import os
from argparse import ArgumentParser
from collections.abc import Mapping
from dataclasses import dataclass
from itertools import islice, takewhile

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import CLUSTER_OPTION, quoted_pulumi
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.environments.edits import recorded_values
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack import export
from etcd_cluster.stack.client_record import update_client_files
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.etcdctl.binary import exec_etcdctl, find_etcdctl, read_etcdctl
from etcd_cluster.workflows.etcdctl.one_member import (
    READ_STATUSES,
    most_current_member,
    needs_one_member,
    one_member_note,
)

STACK = StackOption(allows_stdin=False)  # the standard input belongs to etcdctl
FILES = {"cacert": CA, "cert": CERTIFICATE, "key": KEY}  # by the name of etcdctl's flag
# These may be set for another cluster, and etcdctl refuses a flag whose variable is set too.
IGNORED_VARIABLES = {f"ETCDCTL_{flag.upper()}" for flag in ("endpoints", *FILES)}


@dataclass(frozen=True, kw_only=True)
class EtcdctlOptions(CommandOptions):
    """The options of `etcdctl`."""

    arguments: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the arguments for etcdctl."""
        text = (
            "the command and the flags for etcdctl; 'help' lists them. etcdctl has its own "
            f"{CLUSTER_OPTION} flag, so write {CLUSTER_OPTION} NAME before them"
        )
        parser.add_argument("arguments", nargs="*", metavar="ARGUMENT", help=text)

    @property
    def conflict(self) -> str:
        """The error message if --stack comes only after --, where `etcdctl put` would ignore it."""
        flags = {word.partition("=")[0] for word in self.arguments}
        if STACK.flag in flags and not self.stack:
            return f"everything after -- goes to etcdctl, so write {STACK.flag} NAME before --"
        return ""


def split_arguments(argv: list[str]) -> tuple[list[str], list[str]]:
    """Return this command's own options, and the arguments for etcdctl.

    --cluster, --help and -h exist in both tools. They belong to this command only if they come
    before the first argument for etcdctl.
    """
    own: list[str] = []
    passed: list[str] = []
    remaining = iter(argv)
    for word in remaining:
        flag = word.partition("=")[0]
        is_shared = flag in (CLUSTER_OPTION, "--help", "-h")
        if word == "--":
            passed += [word, *remaining] if passed else remaining
        elif flag in (STACK.flag, "--json") or (is_shared and not passed):
            own.append(word)
            if word in (STACK.flag, CLUSTER_OPTION):
                own += islice(remaining, 1)
        else:
            passed.append(word)
    return own, passed


def run_as_admin(options: EtcdctlOptions, _stdin: str) -> Answer:
    """Replace this process with an etcdctl that connects to the cluster as the admin client."""
    cluster = export.read_cluster(options.stack, options.cluster)
    desired = export.require_desired(options.stack, cluster)
    update_client_files(cluster, desired)
    defaults = _default_flags(desired)
    flags = _unless_typed(defaults | ({"write-out": "json"} if options.json else {}), options)
    _require_files(flags)
    binary = find_etcdctl(options.stack, recorded_values(cluster.last_run))
    if "endpoints" in flags and len(desired.voters) > 1 and needs_one_member(options.arguments):
        statuses = read_etcdctl(binary, [*_flag_arguments(defaults), *READ_STATUSES])
        member = most_current_member(desired.voters, statuses)
        flags["endpoints"] = member.endpoint
        print_progress(one_member_note(member, options.arguments, options.stack))
    environment = {name: os.environ[name] for name in os.environ.keys() - IGNORED_VARIABLES}
    exec_etcdctl(binary, [*_flag_arguments(flags), *options.arguments], environment)


def _flag_arguments(flags: Mapping[str, str]) -> list[str]:
    return [f"--{flag}={value}" for flag, value in flags.items()]


def _default_flags(desired: Desired) -> dict[str, str]:
    directory = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).clients / ADMIN
    flags = {"endpoints": ",".join(member.endpoint for member in desired.voters)}
    return flags | {flag: str(directory / file) for flag, file in FILES.items()}


def _unless_typed(flags: Mapping[str, str], options: EtcdctlOptions) -> dict[str, str]:
    """Return the flags that the user has not set. A second --endpoints would add to the first."""
    before_separator = takewhile(lambda word: word != "--", options.arguments)
    typed = {word.partition("=")[0] for word in before_separator}
    return {flag: value for flag, value in flags.items() if f"--{flag}" not in typed}


def _require_files(flags: Mapping[str, str]) -> None:
    for flag in FILES:
        if flag in flags and not os.access(flags[flag], os.R_OK):
            raise OperationError(
                f"{flags[flag]} is missing or not readable.\n"
                "Change to the project directory. If the file is missing there, "
                f"run {quoted_pulumi('up')} "
                "for this stack, which writes it.\n"
                "Or run etcdctl as root on the host of a member, where it needs no flags."
            )


COMMAND = Subcommand(
    name="etcdctl",
    group=CommandGroup.CHANGE,
    summary="run etcdctl with the cluster's endpoints and the admin certificate",
    example="get greeting --stack production",
    changes=Scope.AS_ETCDCTL,
    options=EtcdctlOptions,
    action=run_as_admin,
    stack_option=STACK,
    split_arguments=split_arguments,
)
