"""`preview`: prints the changes and plan of `pulumi preview`, for a pull request or a script."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.workflows.preview import review_stack


@dataclass(frozen=True, kw_only=True)
class PreviewOptions(CommandOptions):
    """The options of `preview`."""

    markdown: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --markdown option."""
        parser.add_argument("--markdown", action="store_true", help="print Markdown")

    @property
    def conflict(self) -> str:
        """The error message if both --json and --markdown are given, otherwise empty."""
        return "write either --json or --markdown" if self.json and self.markdown else ""


def preview_stack(options: PreviewOptions, _stdin: str) -> Answer:
    """Run `pulumi preview`, and return its result as text, Markdown or JSON."""
    result, code = review_stack(options.stack, options.cluster)
    if options.json:
        return Answer.of_json(result.as_json, code)
    return Answer(result.markdown if options.markdown else result.text, code)


COMMAND = Subcommand(
    name="preview",
    group=CommandGroup.LOOK,
    summary="show only the changes and the plan of `pulumi preview`, also as Markdown or JSON",
    example="--markdown --stack production",
    changes=Scope.NOTHING,
    options=PreviewOptions,
    action=preview_stack,
    stack_option=StackOption(allows_stdin=False),
)
