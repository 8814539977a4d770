"""The command line: verbs, options and help."""

import argparse
import sys
from dataclasses import dataclass

from etcd_cluster.operations.invocation import PROGRAM
from etcd_cluster.version import VERSION

DESCRIPTION = """\
Shows and changes a running etcd cluster. Progress goes to standard error, results to standard output.
Name the Pulumi stack with --stack, in the folder of its Pulumi project. Without --stack, the desired state is read
as JSON from standard input; `pulumi up` uses this."""
EXIT_CODES = """\
exit codes:
  0    done; `status`: every member is healthy and matches the configuration
  1    failed: run the command again
  2    the command line, or the desired state, is not valid
  3    refused: the message has the reason and the fix
  4    `status`: a member is not healthy, or does not match the configuration, or a client is locked out;
       `compare`: the stacks differ
  130  interrupted: run the command again"""
STACK = "--stack production"
FOR_PEOPLE = {  # what it does, and the arguments of an example
    "status": ("show the health of every member, and what does not match the configuration", STACK),
    "plan": (
        "show the steps that `converge` would do, or why it refuses; changes nothing",
        f"--json {STACK}",
    ),
    "converge": (
        "change the cluster until it matches the configuration that the last `pulumi up` recorded",
        STACK,
    ),
    "preflight": (
        "check hosts before anything is installed; prints all findings as JSON, and a table of problems",
        STACK,
    ),
    "logs": ("show the end of a member's journal", f"m1 --lines 50 {STACK}"),
    "observe": ("show everything that is read from the hosts, as JSON", STACK),
    "report": (
        "print what a bug report needs, without secrets, and with other names, addresses and keys",
        f"--lines 500 {STACK}",
    ),
    "compare": (
        "show how the release, the settings and the VMs of two stacks differ",
        f"{STACK} --with staging",
    ),
    "promote": (
        "write the release and the settings that one stack runs into the configuration file of another one",
        "--from staging --to production",
    ),
    "backups": ("list the backups in the store, newest first, with the last drill of each", STACK),
    "backup": (
        "make a backup now, and print its ID, size and revision; the cluster can be changed at the same time",
        f"m2 {STACK}",
    ),
    "drill": (
        "restore a backup in a sandbox on one host, and compare it with its record",
        f"4f0c21ab {STACK}",
    ),
    "restore": (
        "replace the data of the cluster by a backup or a snapshot; shows what will be lost, and asks first",
        f"--from latest {STACK}",
    ),
    "defrag": (
        "defragment one member at a time, and show the sizes of the databases before and after",
        STACK,
    ),
    "free-space": (
        "repair a full database: save a snapshot, compact, defragment and disarm the alarm; shows what fills it",
        STACK,
    ),
    "reboot": (
        "reboot one host at a time, and wait until all members are healthy after each",
        f"m1 m3 {STACK}",
    ),
}
MAINTENANCE = ("defrag", "free-space", "reboot")
BACKUPS = ("backups", "backup", "drill")
LAST = "last-backup"  # `pulumi destroy` runs it first
FOR_PULUMI = (
    "join",
    "leave",
    "shutdown",
    "vacate",
    "guard",
)  # `pulumi up` runs them; each takes a member
RESTORE = "restore"
CHANGES = {
    "converge",
    "join",
    "leave",
    "shutdown",
    RESTORE,
    *MAINTENANCE,
}  # commands that hold the stack's lock
SECOND_STACK = {
    "compare": "with",
    "promote": "from",
}  # commands for two stacks, with the option for the second one
LINES = 100


@dataclass(frozen=True, kw_only=True)
class Arguments:
    """A command line that is valid."""

    command: str
    member: str | None
    stack: str | None
    json: bool
    lines: int
    machine: str
    other: str = ""  # another stack, or a file with its outputs
    image: bool = False
    required: bool = False
    backup: str = ""  # the ID of a backup; empty: the newest one
    source: str = ""  # of a restore
    lost: tuple[str, ...] = ()  # members whose hosts are lost for good
    members: tuple[str, ...] = ()  # none: all
    dry_run: bool = False
    yes: bool = False
    again: bool = False
    abort: bool = False
    disable_auth: bool = False
    no_checksum: bool = False
    as_configured: bool = (
        False  # the members of a restore get the desired revision, not their last good one
    )
    watch: bool = False
    html: str = ""  # a file that gets the status as a page


@dataclass(frozen=True)
class Answer:
    """What goes to standard output, and the exit code."""

    text: str
    code: int = 0


def read(argv: list[str] | None = None) -> Arguments:
    """The arguments; the process ends with code 2 if they are not valid."""
    parser = _parser(PROGRAM)
    given = parser.parse_args(argv)
    if given.stack is None and sys.stdin.isatty():
        parser.error("name the stack: --stack NAME")
    if getattr(given, "abort", False) and (
        given.source != "latest"
        or given.again
        or given.disable_auth
        or given.as_configured
        or given.no_checksum
    ):
        parser.error(
            "--abort restores nothing: remove --from, --again, --disable-auth, --as-configured and --no-checksum"
        )
    return Arguments(
        command=given.command,
        member=getattr(given, "member", None),
        stack=given.stack,
        json=given.json,
        lines=getattr(given, "lines", LINES),
        again=getattr(given, "again", False),
        abort=getattr(given, "abort", False),
        disable_auth=getattr(given, "disable_auth", False),
        no_checksum=getattr(given, "no_checksum", False),
        as_configured=getattr(given, "as_configured", False),
        machine=getattr(given, "machine", ""),
        other=getattr(given, "other", ""),
        image=getattr(given, "image", False),
        required=getattr(given, "required", False),
        backup=getattr(given, "backup", ""),
        source=getattr(given, "source", ""),
        lost=tuple(sorted({*getattr(given, "lost", "").lower().replace(",", " ").split()})),
        members=tuple(
            name for word in getattr(given, "members", ()) for name in word.strip(",").split(",")
        ),
        dry_run=getattr(given, "dry_run", False),
        yes=getattr(given, "yes", False),
        watch=getattr(given, "watch", False),
        html=getattr(given, "html", None) or "",
    )


def _parser(program: str) -> argparse.ArgumentParser:
    plain = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(
        prog=program, description=DESCRIPTION, epilog=EXIT_CODES, formatter_class=plain
    )
    parser.add_argument("--version", action="version", version=f"{PROGRAM} {VERSION}")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    added: dict[str, argparse.ArgumentParser] = {}
    for name, (does, rest) in FOR_PEOPLE.items():
        example = f"example: {program} {name} {rest}"
        added[name] = commands.add_parser(
            name,
            help=does,
            description=f"{does[0].upper()}{does[1:]}.",
            epilog=example,
            formatter_class=plain,
        )
    added |= {name: commands.add_parser(name) for name in (*FOR_PULUMI, LAST)}
    for name in (*FOR_PULUMI, "logs"):
        added[name].add_argument("member", help="the name of the member")
    added["preflight"].add_argument(
        "member", nargs="?", help="the member whose host is checked; if not set, all"
    )
    whose = "the member that makes the backup; if not set, a healthy follower, or else the leader"
    added["backup"].add_argument("member", nargs="?", help=whose)
    whose = "the ID that `backups` prints; if not set, the newest backup"
    added["drill"].add_argument("backup", nargs="?", default="", metavar="ID", help=whose)
    added["preflight"].add_argument("--again", action="store_true", help=argparse.SUPPRESS)
    added[LAST].add_argument("--required", action="store_true", help="fail if no member answers")
    added["join"].add_argument("--machine", default="", help="identity of the member's machine")
    _add_restore(added[RESTORE])
    _add_maintenance(added)
    _add_views(added["status"])
    for name in ("logs", "report"):
        added[name].add_argument(
            "--lines", type=int, default=LINES, help=f"lines of each journal ({LINES})"
        )
    for name, option in SECOND_STACK.items():
        source = "the other stack, or a .json file with its outputs (`pulumi stack output --json`)"
        added[name].add_argument(
            f"--{option}", dest="other", metavar="STACK", required=True, help=source
        )
    added["promote"].add_argument(
        "--image", action="store_true", help="also write the image of the VMs"
    )
    for name, command in added.items():
        option, whose = "--stack", "the Pulumi stack of the cluster"
        if name == "promote":
            option, whose = "--to", "the stack whose configuration file is changed"
        command.add_argument(
            option, dest="stack", required=name in {*SECOND_STACK, RESTORE}, help=whose
        )
        command.add_argument("--json", action="store_true", help="print JSON")
    return parser


def _add_views(command: argparse.ArgumentParser) -> None:
    views = command.add_mutually_exclusive_group()
    views.add_argument(
        "--watch", action="store_true", help="keep the table up to date until Ctrl-C"
    )
    views.add_argument(
        "--html",
        metavar="FILE",
        help="also write the status into this file, as a page for a browser",
    )


def _add_maintenance(added: dict[str, argparse.ArgumentParser]) -> None:
    for name in MAINTENANCE:
        added[name].add_argument("--dry-run", action="store_true", help="only print the steps")
    for name in ("defrag", "reboot"):
        added[name].add_argument(
            "members", nargs="*", metavar="MEMBER", help="names of members; if not set, all"
        )
    few = "also with one or two members, which have no quorum during a reboot"
    added["reboot"].add_argument("--yes", action="store_true", help=few)


def _add_restore(command: argparse.ArgumentParser) -> None:
    source = (
        "'latest', the ID of a backup, a snapshot file on this machine (also packed), or a member that has data "
        "(default: latest)"
    )
    command.add_argument("--from", dest="source", default="latest", metavar="SOURCE", help=source)
    lost = "members whose hosts are lost for good, such as m2,m3; all other hosts have to answer"
    command.add_argument("--lost", default="", metavar="MEMBERS", help=lost)
    command.add_argument("--yes", action="store_true", help="do not ask")
    again = "also if the cluster was restored from this snapshot before"
    command.add_argument("--again", action="store_true", help=again)
    disable = "turn etcd's authentication off in the restored data; its users and roles stay"
    command.add_argument("--disable-auth", action="store_true", help=disable)
    copied = "accept a copy of member/snap/db, which has no checksum, if its pages are in order"
    command.add_argument("--no-checksum", action="store_true", help=copied)
    configured = "start all members as the last `pulumi up` asked for, and not with their last good revisions"
    command.add_argument("--as-configured", action="store_true", help=configured)
    abort = "give up a restore that is not finished, and get the former data back"
    command.add_argument("--abort", action="store_true", help=abort)
