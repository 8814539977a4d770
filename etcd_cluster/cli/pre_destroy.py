"""`pre-destroy`: the first step of `pulumi destroy` that deletes something.

Pulumi deletes the CAs long before it uninstalls etcd. If this machine cannot run the uninstall
commands, log in to a host or reach a hypervisor, this command fails while the stack is complete.
"""

import asyncio
import sys
from argparse import ArgumentParser
from dataclasses import dataclass
from importlib import import_module

from pydantic import ValidationError

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli.shared.catalog import load_command
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import SUBJECT, manual_page, typed_command
from etcd_cluster.common.text_layout import numbered_steps, paragraphs, with_commands
from etcd_cluster.stack import export, version
from etcd_cluster.stack.client_directories import (
    ClientFiles,
)
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.selected_stack import read_selected_stack
from etcd_cluster.stack.stack_files import stack_subject
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.workflows.destroy.checks import check_cluster
from etcd_cluster.workflows.destroy.pre_destroy import (
    find_cluster,
    remove_client_files,
    warn_of_leftovers,
)

# Modules that `vacate` imports lazily.
LATE_IMPORTS = ("ssh.library", "stack.current_config")


@dataclass(frozen=True, kw_only=True)
class PreDestroyOptions(CommandOptions):
    """The options of `pre-destroy`."""

    name: str
    recorded_by: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the stack and version arguments. Every later release must still accept them."""
        parser.add_argument("name", metavar="STACK", help="the name of the stack, for messages")
        parser.add_argument(
            "recorded_by", metavar="VERSION", help="the version that last changed the stack"
        )


def pre_destroy(options: PreDestroyOptions, _stdin: str) -> Answer:
    """Check that this machine can destroy the cluster, then delete the local client credentials."""
    if refusal := version.version_refusal(options.name, options.recorded_by):
        raise refusal
    _import_later_commands()
    files = _read_input()
    stack = current_run().stack or read_selected_stack()  # the recorded name can be outdated
    SUBJECT.set(stack_subject(stack))
    cluster = find_cluster(stack, files)
    SUBJECT.set(SUBJECT.get()._replace(is_in_program=cluster.is_in_program))
    asyncio.run(check_cluster(stack, cluster))
    asyncio.run(_refuse_during_adoption(options, cluster))
    asyncio.run(warn_of_leftovers(cluster))
    remove_client_files(files, cluster)
    return NO_RESULT


async def _refuse_during_adoption(options: PreDestroyOptions, cluster: RecordedCluster) -> None:
    """Pass the gate, if members of an adopted cluster can have been given back."""
    commands = export.desired_state_commands(cluster.resources)
    is_readable = all(command.stdin for command in commands)  # only with the passphrase
    desired = export.newest_desired(cluster) if is_readable else None
    if not is_readable and Rotation.model_validate(cluster.last_run.authorities).serves_adopted:
        warn(
            "not checked whether members were given back to their former etcd, "
            "because the state cannot be read without PULUMI_CONFIG_PASSPHRASE"
        )
    if desired and desired.adopt:
        # Only after `_import_later_commands` has checked the SSH library.
        from etcd_cluster.cli.shared.on_hosts import pass_gate  # noqa: PLC0415

        await pass_gate(options, desired)


def _import_later_commands() -> None:
    try:
        load_command("vacate")
        for module in LATE_IMPORTS:
            import_module(f"etcd_cluster.{module}")
    except ImportError as error:
        install = with_commands("in the project directory, run", "pulumi install")
        fix = numbered_steps("To fix this", [install, f"run {typed_command()} again"])
        problem = f"the installation in {sys.prefix} is not complete: {error}."
        raise OperationError(paragraphs([problem, fix])) from None


def _read_input() -> ClientFiles:
    stdin = sys.stdin.read() if sys.stdin and not sys.stdin.isatty() else ""
    try:
        return ClientFiles.model_validate_json(stdin)
    except ValidationError:
        raise InvalidInputError(
            "only Pulumi has the input of this command. "
            f"To destroy a cluster, see {manual_page('members')}"
        ) from None


COMMAND = Subcommand(
    name="pre-destroy",
    group=CommandGroup.PULUMI,
    summary="check that this machine can destroy the cluster, and delete the files of clients",
    example="production 0.4.0",
    changes=Scope.LOCAL_FILES,
    allowed_during=Unfinished.RESTORE | Unfinished.DESTROY,
    is_destroy_step=True,
    options=PreDestroyOptions,
    action=pre_destroy,
    stack_option=None,
)
