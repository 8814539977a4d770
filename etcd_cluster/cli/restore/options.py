"""The options of `restore`."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.common.command import CommandOptions
from etcd_cluster.workflows.restore.request import RestoreRequest

SWITCHES = {
    "--yes": "do not ask for confirmation",
    "--again": "restore even if the cluster was restored from this snapshot before",
    "--disable-auth": (
        "turn etcd's authentication off in the restored data; its users and roles stay"
    ),
    "--no-checksum": (
        "accept a copy of member/snap/db, which has no checksum, if its pages are intact"
    ),
    "--as-configured": (
        "start all members as the last `pulumi up` asked for, "
        "and not with their last good file sets"
    ),
    "--skip-patroni-check": (
        "continue even if Patroni may be running; it can then promote a replica that lacks rows"
    ),
    "--finish": "finish an unfinished restore, and never start a new one",
    "--abort": "abort an unfinished restore, and return to the previous data",
}


@dataclass(frozen=True, kw_only=True)
class RestoreOptions(RestoreRequest, CommandOptions):
    """The options of `restore`."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add --from, --lost and the flags in SWITCHES."""
        parser.add_argument(
            "--from",
            dest="typed_source",
            metavar="SOURCE",
            help="'latest', the ID of a backup, a snapshot file on this machine "
            "(also compressed or archived), or a member that has data (default: latest)",
        )
        parser.add_argument(
            "--lost",
            type=_parse_names,
            default=(),
            metavar="MEMBERS",
            help="members whose hosts are lost for good, such as m2,m3; "
            "all other hosts must be reachable",
        )
        for switch, text in SWITCHES.items():
            parser.add_argument(switch, action="store_true", help=text)

    @property
    def has_consent(self) -> bool:
        """True with --yes, and with --abort or --finish, which start no restore."""
        return self.yes or self.abort or self.finish

    @property
    def conflict(self) -> str:
        """The error message if the options conflict, otherwise empty."""
        if self.abort and (self.chooses_snapshot or self.as_configured):
            return (
                "--abort restores nothing: "
                "remove --from, --again, --disable-auth, --as-configured and --no-checksum"
            )
        if self.finish and (self.chooses_snapshot or self.abort):
            return (
                "--finish only continues the unfinished restore: "
                "remove --abort, --from, --again, --disable-auth and --no-checksum"
            )
        return ""


def _parse_names(typed: str) -> tuple[str, ...]:
    names = typed.lower().replace(",", " ").split()
    return tuple(sorted(set(names)))
