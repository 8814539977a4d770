"""Formats the command lines of `etcd-cluster` and `pulumi`, and references to the manual."""

import shlex
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from typing import NamedTuple

from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.common.urls import hide_secrets_in_text

PROGRAM = "etcd-cluster"
CLUSTER_OPTION = "--cluster"
WITHOUT_STACK = {"login"}  # these commands of Pulumi have no --stack
WITH_CONFIG_FILE = {"config", "destroy", "preview", "refresh", "up"}


class StackFiles(NamedTuple):
    """The files that contain the configuration of a stack."""

    own: str = ""  # the stack's file
    is_chosen: bool = False  # it was named with --config-file
    project: str = ""  # Pulumi.yaml
    # The top-level keys that only Pulumi.yaml sets. A key in `own` would hide all values below one.
    shared_keys: frozenset[str] = frozenset()


class Subject(NamedTuple):
    """The cluster that suggested commands and configuration edits refer to."""

    cluster_option: str = ""  # the value of --cluster, if commands need it
    stack: str = ""
    is_in_program: bool = False  # its configuration keys are arguments in a Pulumi program
    # Returns the value of a configuration key, or "" if it is unknown.
    read_value: Callable[[tuple[str | int, ...]], str] = lambda _: ""
    read_files: Callable[[], StackFiles] = StackFiles


# Kept here so that it need not be passed around. A command sets it after reading its input, and a
# Pulumi program sets it for each cluster.
SUBJECT: ContextVar[Subject] = ContextVar("subject", default=Subject())  # noqa: B039  immutable
# The command that the user typed, since a command that Pulumi starts cannot be rerun by hand.
# It is a function because finding out is slow, and most runs print no advice.
TYPED_COMMAND: ContextVar[Callable[[], str]] = ContextVar("typed", default=lambda: "the command")


def typed_command() -> str:
    """Return the name of the user's command, for a message of the form "run ... again"."""
    return TYPED_COMMAND.get()()


def with_cluster_option(arguments: Sequence[str]) -> tuple[str, ...]:
    """Append `--cluster NAME` if a current cluster is set and the arguments lack that option."""
    cluster = SUBJECT.get().cluster_option
    if not cluster or CLUSTER_OPTION in arguments:
        return tuple(arguments)
    return (*arguments, CLUSTER_OPTION, cluster)


def command_line(verb: str, stack: str, *arguments: str) -> str:
    """Return the `etcd-cluster` command line that a user would type for this stack.

    `stack` may start with the organization and the project.
    """
    command = (PROGRAM, verb, *with_cluster_option(arguments), "--stack", typed_name(stack))
    return quote_arguments(command)


def pulumi_line(*arguments: str, stack: str = "") -> str:
    """Return the `pulumi` command line for `stack`, by default the one that the advice is about.

    Always use this function: the user may have selected another stack.
    """
    subject, options = Subject(stack=stack) if stack else SUBJECT.get(), []
    if subject.stack and arguments[0] not in WITHOUT_STACK:
        options += ["--stack", typed_name(subject.stack)]
    if arguments[0] in WITH_CONFIG_FILE and subject.read_files().is_chosen:
        options += ["--config-file", subject.read_files().own]
    end = arguments.index("--") if "--" in arguments else len(arguments)
    return f"pulumi {shlex.join([*arguments[:end], *options, *arguments[end:]])}"


def quoted_pulumi(*arguments: str, stack: str = "") -> str:
    """Return a `pulumi_line` in quotes, for use in a sentence."""
    return f"'{pulumi_line(*arguments, stack=stack)}'"


def quote_arguments(arguments: Sequence[str]) -> str:
    """Join arguments of `etcd-cluster`, which are never secret, into a quoted shell command line.

    An argument such as an etcd key can look like a URL with a password, which would be redacted
    when a message is printed. To prevent that, `://` is then written as `:''//`, which is the same
    to a shell.
    """
    line = shlex.join(arguments)
    return line if hide_secrets_in_text(line) == line else line.replace("://", ":''//")


def manual_page(topic: str) -> str:
    """Return the quoted command that prints docs/TOPIC.md."""
    return f"'{PROGRAM} help {topic}'"
