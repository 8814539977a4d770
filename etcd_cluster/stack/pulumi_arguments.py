"""Parses the command line and the variables of Pulumi into its subcommand and options. Pure.

Only a list of options tells whether the next argument is a value, as in `-m destroy`.
tests/toolchain/test_command_line.py compares the lists here with the help of the real CLI.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

ALIASES = {"down": "destroy", "dn": "destroy", "update": "up", "pre": "preview"}
# Of the subcommands that run a program or its commands. An option whose value is optional, such as
# --refresh, is not listed, because it takes a value only after `=`.
WITH_VALUE = {
    "--client", "--color", "--config", "--config-file", "--cwd", "--event-log", "--exclude",
    "--exec-agent", "--exec-kind", "--import-file", "--import-pending-creates",
    "--memprofilerate", "--message", "--otel-traces", "--output", "--override-env", "--parallel",
    "--plan", "--policy-pack", "--policy-pack-config", "--profiling", "--replace", "--save-plan",
    "--secrets-provider", "--stack", "--target", "--target-replace", "--tracing",
    "--tracing-header", "--verbose",
}  # fmt: skip
LONG_NAMES = {
    "-C": "--cwd", "-c": "--config", "-j": "--json", "-m": "--message", "-p": "--parallel",
    "-s": "--stack", "-t": "--target", "-v": "--verbose", "-x": "--exclude",
}  # fmt: skip
FALSE = {"0", "f", "false"}
VARIABLE_PREFIX = "PULUMI_OPTION_"  # PULUMI_OPTION_SAVE_PLAN is the default of --save-plan
CONFIG_FILE = f"{VARIABLE_PREFIX}CONFIG_FILE"  # it suits only one stack


class PulumiArguments(NamedTuple):
    """A parsed command line of Pulumi."""

    subcommand: str  # never an alias; empty if there is none
    # The last value of each option, or "" for a switch. A switch that is set to false is absent.
    options: Mapping[str, str]


def parse_pulumi_arguments(
    arguments: Sequence[str], variables: Mapping[str, str]
) -> PulumiArguments:
    """Parse the arguments that follow `pulumi`, which override its environment `variables`.

    An unknown option counts as a switch. The variable for --config-file is left out, because every
    command that we start or suggest inherits it.
    """
    positional: list[str] = []
    options = {
        "--" + name.removeprefix(VARIABLE_PREFIX).lower().replace("_", "-"): value
        for name, value in variables.items()
        if name.startswith(VARIABLE_PREFIX) and name != CONFIG_FILE and value
    }
    remaining = iter(arguments)
    for argument in remaining:
        if argument == "--":
            break
        if argument.startswith("-"):
            options.update(_options_in(argument, remaining))
        else:
            positional.append(argument)
    subcommand = positional[0] if positional else ""
    enabled = {
        name: value
        for name, value in options.items()
        if name in WITH_VALUE or value.lower() not in FALSE
    }
    return PulumiArguments(ALIASES.get(subcommand, subcommand), enabled)


def _options_in(argument: str, remaining: Iterator[str]) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each option in one argument, such as `--stack=dev` or `-ysdev`.

    If the last option needs a value that the argument lacks, take it from `remaining`.
    """
    if argument.startswith("--"):
        name, equals, value = argument.partition("=")
        rest = equals + value
    else:
        name = LONG_NAMES.get(argument[:2], argument[:2])
        rest = argument[2:]
    if name in WITH_VALUE:
        yield name, rest.removeprefix("=") if rest else next(remaining, "")
    elif not rest or rest.startswith("="):
        yield name, rest.removeprefix("=")
    else:
        yield name, ""
        yield from _options_in(f"-{rest}", remaining)
