"""Parses the command line according to the command's declaration, and formats --help."""

import shutil
from argparse import SUPPRESS, ArgumentParser, ArgumentTypeError, HelpFormatter
from collections.abc import Sequence
from typing import Any, override

from etcd_cluster.cli.shared.catalog import MODULES, load_command
from etcd_cluster.cli.shared.declaration import CommandGroup, StackOption, Subcommand
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.common.invocation import CLUSTER_OPTION, PROGRAM
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.version import VERSION

MAX_WIDTH = 100  # columns
NAME_WIDTH = 15  # columns before the summary of a command
DESCRIPTION = f"""\
Creates, shows and changes an etcd cluster. Run it in the folder of the Pulumi project.
Progress goes to standard error, results to standard output.

--stack NAME names the Pulumi stack. In a terminal, the default is the selected stack.
Elsewhere, without --stack, the desired state is read as JSON from standard input.
--cluster NAME names the cluster, if the stack has several.

'{PROGRAM} COMMAND --help' shows the options of a command, and an example.
'{PROGRAM} help' lists the pages of the manual."""
EXIT_CODES = """\
exit codes:
  0    done; `status`: every member is healthy and matches the last `pulumi up`
  1    failed: run the command again
  2    the command line, or the desired state, is not valid
  3    refused: the message has the reason and the fix
  4    `status`: a member is unhealthy, or does not match the last `pulumi up`,
       or something else needs attention (--strict: any warning); `compare`: the stacks differ;
       `init`: the stack is written, but a host or an adoption has errors;
       a change is done, but a client port is closed
  130  interrupted: run the command again"""


def parse_arguments(arguments: Sequence[str]) -> tuple[Subcommand[Any], CommandOptions]:
    """Return the command and its options. Exit with code 2 if they are invalid."""
    name = ProgramParser().parse_args(arguments[:1]).command
    command = load_command(name)
    parser = command_parser(command)
    if command.split_arguments:
        own, passed = command.split_arguments(list(arguments[1:]))
        values = vars(parser.parse_args(own)) | {"arguments": passed}
    else:
        values = vars(parser.parse_intermixed_args(arguments[1:]))
    if values.get("stack") == "":
        # Probably an unset shell variable. Defaulting to the selected stack could be wrong.
        parser.error("the name of the stack is empty")
    if values.get("stack") is None:
        values["stack"] = ""
    options = command.options(command=name, **values)
    if options.conflict:
        parser.error(options.conflict)
    return command, options


def command_parser(command: Subcommand[Any]) -> ArgumentParser:
    """Return the parser for the arguments that follow the command's name."""
    parser = ArgumentParser(
        prog=f"{PROGRAM} {command.name}",
        description=f"{command.summary[0].upper()}{command.summary[1:]}.",
        epilog=f"example: {PROGRAM} {command.name} {command.example}",
        formatter_class=lambda prog: HelpFormatter(prog, width=_help_width()),
    )
    command.options.add_arguments(parser)
    if command.stack_option:
        _add_stack_option(parser, command.stack_option)
        parser.add_argument(
            CLUSTER_OPTION,
            metavar="NAME",
            type=_cluster_name,
            default=SUPPRESS,
            help="the cluster, if the stack has several",
        )
        parser.add_argument("--json", action="store_true", help="print JSON")
    return parser


def _cluster_name(typed: str) -> str:
    if not typed.strip():  # for example, from an unset shell variable
        raise ArgumentTypeError("the name of the cluster is empty")
    return typed.strip()


def _add_stack_option(parser: ArgumentParser, option: StackOption) -> None:
    has_default = not option.is_required and (option.allows_stdin or is_terminal())
    default = "" if option.is_required else " (default in a terminal: the selected stack)"
    parser.add_argument(
        option.flag, dest="stack", required=not has_default, help=option.help + default
    )


def _command_name(typed: str) -> str:
    if typed not in MODULES:
        raise ArgumentTypeError(f"there is no command {typed!r}. '{PROGRAM} --help' lists them")
    return typed


class ProgramParser(ArgumentParser):
    """The parser for the command name. It imports the command modules only for --help."""

    def __init__(self) -> None:
        super().__init__(PROGRAM, usage="%(prog)s [-h] [--version] COMMAND [OPTIONS]")
        self.add_argument("--version", action="version", version=f"{PROGRAM} {VERSION}")
        self.add_argument("command", type=_command_name, metavar="COMMAND")

    @override
    def format_help(self, formatter: HelpFormatter | None = None) -> str:
        """Return the help text, which lists the user-facing commands grouped by task."""
        commands = [load_command(name) for name in MODULES]
        sections = [self.format_usage().rstrip(), DESCRIPTION]
        for group in CommandGroup:
            if group is CommandGroup.PULUMI:
                continue
            entries = [_help_entry(command) for command in commands if command.group is group]
            sections.append("\n".join([f"{group.value}:", *entries]))
        return "\n\n".join([*sections, EXIT_CODES]) + "\n"


def _help_entry(command: Subcommand[Any]) -> str:
    import textwrap  # noqa: PLC0415  only --help needs it

    return textwrap.fill(
        command.summary,
        _help_width(),
        initial_indent=f"  {command.name}".ljust(NAME_WIDTH),
        subsequent_indent=" " * NAME_WIDTH,
    )


def _help_width() -> int:
    columns = shutil.get_terminal_size(fallback=(MAX_WIDTH, 0)).columns
    return min(columns, MAX_WIDTH)
