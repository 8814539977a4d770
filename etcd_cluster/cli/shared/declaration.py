"""The types that declare a command. Every command imports this module, so avoid slow imports."""

from argparse import ArgumentParser
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum, Flag, auto
from typing import NamedTuple, Self

from etcd_cluster.common.command import Answer, CommandOptions, Spelling


class CommandGroup(Enum):
    """The section headings of --help, in display order."""

    CREATE = "create a cluster"
    LOOK = "look at a cluster"
    CHANGE = "change and maintain a cluster"
    BACKUPS = "back up and restore"
    ENVIRONMENTS = "take changes from one stack to another"
    MANUAL = "read the manual"
    PULUMI = "for 'pulumi up' and 'pulumi destroy', which run these themselves"


class Scope(Enum):
    """What a command changes. The gate derives the locks from it."""

    NOTHING = auto()
    LOCAL_FILES = auto()  # on the operator's machine
    BACKUPS = auto()  # the backup store or its records, under a lock that the host takes itself
    UNUSED_RESOURCES = auto()  # files on a host, or an address, that no running member uses
    AS_ETCDCTL = auto()  # whatever the user tells etcdctl to change
    CLUSTER = auto()  # any member, or the data
    SERVICE = auto()  # it stops one member
    INSTALLATION = auto()  # it uninstalls one member


class Unfinished(Flag):
    """The kinds of work that can be left unfinished, and then block other changes."""

    NONE = 0
    RESTORE = auto()
    ADOPTION = auto()
    DESTROY = auto()


class Consent(Enum):
    """What a command needs in addition to being typed."""

    NONE = auto()
    QUESTION = auto()  # an answer to its question, or --yes
    IF_QUORUM_IS_LOST = auto()  # --yes, in a cluster that cannot spare a member
    FROM_PULUMI = auto()  # only Pulumi may run it on a member that the cluster needs


NO_RESULT = Answer("{}")  # the answer of a command that Pulumi runs only for its effect


@dataclass(frozen=True, kw_only=True)
class MemberOptions(CommandOptions):
    """The options of a command that acts on one member."""

    member: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member argument."""
        parser.add_argument("member", help="the name of the member")

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """Return a copy with the member name spelled as in the configuration."""
        return replace(self, member=spelling(self.member))


class StackOption(NamedTuple):
    """The option that names the stack. In a terminal, its default is the selected stack."""

    flag: str = "--stack"
    help: str = "the Pulumi stack of the cluster"
    is_required: bool = False  # required even in a terminal
    allows_stdin: bool = True  # the desired state can be piped in instead


@dataclass(frozen=True, kw_only=True)
class Subcommand[Options: CommandOptions]:
    """The declaration of an `etcd-cluster` command. Each command module exports one as COMMAND."""

    name: str
    group: CommandGroup
    summary: str
    example: str  # example arguments for --help
    options: type[Options]
    # Receives the options and, if they name no stack, the standard input. See also OnHosts.
    action: Callable[[Options, str], Answer]
    stack_option: StackOption | None = StackOption()  # noqa: RUF009  a tuple
    # The gate enforces these four. It lets a command pass if that leaves the cluster unchanged.
    changes: Scope
    allowed_during: Unfinished = Unfinished.NONE
    consent: Consent = Consent.NONE
    is_destroy_step: bool = False  # `pulumi destroy` runs it
    is_rollout: bool = False  # it is the last step of `pulumi up`; its result includes the verdict
    # Separates its own options from those for another tool, which become `options.arguments`.
    split_arguments: Callable[[list[str]], tuple[list[str], list[str]]] | None = None
    detaches: bool = False  # it runs detached, to finish the current step if it is killed

    @property
    def changes_cluster(self) -> bool:
        """Whether it changes members or data, and so ends with the verdict of `status`."""
        return self.changes in {Scope.CLUSTER, Scope.SERVICE, Scope.INSTALLATION}
