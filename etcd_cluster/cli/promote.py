"""`promote`: writes what one stack runs into the configuration file of another one."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.stack.histories import OTHER_STACK_HELP
from etcd_cluster.workflows.promote import (
    promote,
)


@dataclass(frozen=True, kw_only=True)
class PromoteOptions(CommandOptions):
    """The options of `promote`. `stack` is the target, given with --to."""

    source: str
    image: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --from and --image options."""
        parser.add_argument(
            "--from", dest="source", metavar="STACK", required=True, help=OTHER_STACK_HELP
        )
        parser.add_argument("--image", action="store_true", help="also write the image of the VMs")


def promote_values(options: PromoteOptions, _stdin: str) -> Answer:
    """Write the --from stack's release and settings to the --to stack's file. Return the diff."""
    result = promote(options.source, options.stack, options.cluster, image=options.image)
    return Answer.of_json(result.changes) if options.json else Answer(result.text)


COMMAND = Subcommand(
    name="promote",
    group=CommandGroup.ENVIRONMENTS,
    summary=(
        "write the release and the settings that one stack runs into the configuration file of "
        "another one"
    ),
    example="--from staging --to production",
    changes=Scope.LOCAL_FILES,
    options=PromoteOptions,
    action=promote_values,
    stack_option=StackOption(
        "--to", "the stack whose configuration file is changed", is_required=True
    ),
)
