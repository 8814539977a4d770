"""What the module of a command declares. Every command imports this, so it imports nothing slow."""

from argparse import ArgumentParser
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum
from typing import Generic, NamedTuple, Self, TypeVar

Spelling = Callable[[str], str]  # the configured name of the member that a person has typed


class CommandGroup(Enum):
    """The headings of --help, in their order."""

    CREATE = "create a cluster"
    LOOK = "look at a cluster"
    CHANGE = "change and maintain a cluster"
    BACKUPS = "back up and restore"
    ENVIRONMENTS = "take changes from one stack to another"
    MANUAL = "read the manual"
    PULUMI = "for 'pulumi up' and 'pulumi destroy', which run these themselves"


class Answer(NamedTuple):
    """What goes to standard output, and the exit code."""

    text: str
    code: int = 0


NO_RESULT = Answer("{}")  # of a command that only changes something for Pulumi


@dataclass(frozen=True, kw_only=True)
class CommandOptions:
    """A parsed command line. A command with more options adds a field for each in a subclass."""

    command: str
    stack: str = ""  # empty: the desired state is on standard input
    cluster: str = ""  # as it was typed; empty: the only cluster of the stack
    json: bool = False
    dry_run: bool = False  # only some commands have this option

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares the arguments for the fields of the subclass."""

    @property
    def conflict(self) -> str:
        """Why these options do not go together; empty if they do."""
        return ""

    @property
    def reads_stack_once(self) -> bool:
        """Whether the command only compares the hosts with the state and the configuration."""
        return False

    def with_member_names(self, _spelling: Spelling, /) -> Self:
        """The same options, with the names of members as the configuration spells them."""
        return self


@dataclass(frozen=True, kw_only=True)
class MemberOptions(CommandOptions):
    """The options of a command for one member."""

    member: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares the member."""
        parser.add_argument("member", help="the name of the member")

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """The same options, with the configured name of the member."""
        return replace(self, member=spelling(self.member))


class StackOption(NamedTuple):
    """The option that names the stack. In a terminal, its default is the selected stack."""

    flag: str = "--stack"
    help: str = "the Pulumi stack of the cluster"
    is_required: bool = False  # also in a terminal
    allows_stdin: bool = True  # a program can send the desired state in place of the option


Options = TypeVar("Options", bound=CommandOptions)


@dataclass(frozen=True, kw_only=True)
class Subcommand(Generic[Options]):
    """One command of `etcd-cluster`. Its module has it in the constant COMMAND."""

    name: str
    group: CommandGroup
    summary: str
    example: str  # what follows the name
    options: type[Options]
    # Gets the options, and the text of standard input if they have no stack. See also OnHosts.
    action: Callable[[Options, str], Answer]
    stack_option: StackOption | None = StackOption()  # noqa: RUF009  a tuple
    # So it prints the stack that it takes by default, and ends with the verdict of `status`.
    changes_cluster: bool = False
    is_rollout: bool = False  # it is the end of `pulumi up`, and its result has the verdict
    passes_arguments_on: bool = False  # to another program, so its own options come first
    detaches: bool = False  # so it finishes its step if it is killed
