"""Chooses a member for the commands of etcdctl that must not get all endpoints. Pure.

`snapshot save` refuses several endpoints. `defrag` and `check --auto-defrag` block each endpoint in
turn without a health check, and `defrag` continues after a timeout while that member is still
blocked. All other commands use any one endpoint, or only read from each. `move-leader` and
`endpoint` need all of them.
"""

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.etcd.members import Member

READ_STATUSES = ("endpoint", "status", "--write-out=json")
# Of the flags that can precede the command, only these three kinds take no value.
HAS_SEPARATE_VALUE = re.compile(r"-\w|--(?!debug|hex|insecure-)[^=]+")


def needs_one_member(arguments: Sequence[str]) -> bool:
    """Return whether etcdctl must get only one endpoint with these arguments."""
    return _defragments(arguments) or _is_command(arguments, "snapshot", "save")


def _defragments(arguments: Sequence[str]) -> bool:
    has_flag = any(word.startswith("--auto-defrag") for word in arguments)
    return _is_command(arguments, "defrag") or (has_flag and _is_command(arguments, "check"))


def _is_command(arguments: Sequence[str], *names: str) -> bool:
    """Return whether the arguments run this command, which etcdctl lets the user abbreviate."""
    given = _without_flags(arguments)
    return all((word := next(given, "")) and name.startswith(word) for name in names)


def _without_flags(arguments: Sequence[str]) -> Iterator[str]:
    remaining = iter(arguments)
    for word in remaining:
        if HAS_SEPARATE_VALUE.fullmatch(word):
            next(remaining, None)
        elif not word.startswith("-"):
            yield word


def most_current_member(members: Sequence[Member], statuses: bytes) -> Member:
    """Return the member with the newest data according to READ_STATUSES, or else the first one.

    A member that is cut off from the others still answers, but its snapshot would be stale.
    """
    indexes: dict[str, int] = {}
    with suppress(ValueError, TypeError):  # no member has answered
        indexes = {
            one["Endpoint"]: one["Status"].get("raftIndex", 0) for one in json.loads(statuses)
        }
    return max(members, key=lambda member: indexes.get(member.endpoint, -1))


def one_member_note(member: Member, arguments: Sequence[str], stack: str) -> str:
    """Return the message that names the chosen member, and says how to reach the others."""
    note = f"using only the endpoint of {member.name}. To choose another, add --endpoints URL."
    if not _defragments(arguments):
        return note
    lead = f"{note} To defragment all members safely, run"
    return with_commands(lead, command_line("defrag", stack)).rstrip()
