"""What a host has of the files that `pulumi up` installs, and what is missing. Pure."""

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Self

from etcd_cluster.etcd import paths
from etcd_cluster.operations.state.desired import Record
from etcd_cluster.operations.state.fixes import UP, SetKey, way

MISSING_USER = "the user etcd"
SHOWN = 4  # missing things that a message names
NAMED_STORE = re.compile(rf"(?<= )(?:{paths.RELEASES}|{paths.SETTINGS})/[\w.+-]+")
CREDENTIALS = re.compile("^([0-9a-f]{16})\n==> ", re.MULTILINE)
INSTALL_AGAIN = (
    way(SetKey(key="probe", value="true"), UP, when="the configuration has `probe: false`"),
    way(UP, when="it has not"),
)


class Inventory(Record):
    """One host. A store is the directory of a release, of settings or of credentials."""

    stores: frozenset[str]  # those that have all their files
    missing_files: tuple[str, ...]  # of those in `paths.INSTALLED`
    has_list: bool  # `paths.INSTALLED` exists
    has_user: bool
    has_member: bool
    unmounted: str
    login_shell: str  # of the user for SSH

    @classmethod
    def read(cls, printed: str) -> Self:
        """Parses the output of inventory.sh."""
        lines: defaultdict[str, list[str]] = defaultdict(list)
        for word, _, value in (line.partition(" ") for line in printed.splitlines()):
            lines[word].append(value)
        return cls(
            stores=frozenset(lines["store"]),
            missing_files=tuple(lines["missing"]),
            has_list=bool(lines["list"]),
            has_user=bool(lines["user"]),
            has_member=bool(lines["member"]),
            unmounted="".join(lines["unmounted"]),
            login_shell="".join(lines["shell"]),
        )

    def lacks(self, store: str) -> bool:
        """Whether the store is deleted or incomplete. It may be on a disk that is not mounted: then it is neither."""
        return store not in self.stores and not is_installation_hidden(self.unmounted)

    def missing(self, command: str, stdin: str) -> tuple[str, ...]:
        """What is missing of everything that `install` has installed with this command line and this input."""
        if is_installation_hidden(self.unmounted):
            return ()
        credentials = [str(paths.CREDENTIALS / name) for name in CREDENTIALS.findall(stdin)]
        stores = [
            store for store in (*NAMED_STORE.findall(command), *credentials) if self.lacks(store)
        ]
        had_list = str(paths.INSTALLED) in stdin  # earlier releases wrote none
        files = [str(paths.INSTALLED)] if had_list and not self.has_list else self.missing_files
        return (*stores, *files, *([] if self.has_user else [MISSING_USER]))


def is_installation_hidden(unmounted: str) -> bool:
    """Whether this mount point, at which nothing is mounted, may have more than the data."""
    return unmounted not in {"", str(paths.DATA)}


def describe_missing(missing: Iterable[str]) -> str:
    """The first of the missing things."""
    things = list(missing)
    more = f" and {len(things) - SHOWN} more" if len(things) > SHOWN else ""
    return ", ".join(things[:SHOWN]) + more
