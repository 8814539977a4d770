"""Finds out which of the files that `pulumi up` installs are missing on a host. Pure."""

import re
from collections.abc import Iterable
from typing import Self

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.common.record import Record
from etcd_cluster.etcd import paths

MISSING_USER = "the user etcd"
LAST_SETUP = "the last change of its backups, timers or time servers"
MAX_NAMED = 4  # missing things that a message names
NAMED_DIRECTORY = re.compile(rf"(?<= )(?:{paths.RELEASES}|{paths.SETTINGS})/[\w.+-]+")
CREDENTIALS = re.compile("^([0-9a-f]{16})\n==> ", re.MULTILINE)
SETUP_DIGEST = re.compile("^SETUP_DIGEST=(.+)$", re.MULTILINE)
SET_PROBE = SetKey(key=("probe",), value="true", may_be_set=True)
INSTALL_AGAIN = (fix_option(SET_PROBE, UP),)


class Inventory(Record):
    """The release, settings and credentials directories and other files installed on one host."""

    directories: frozenset[str]  # those that have all their files
    missing_files: tuple[str, ...]  # of those in `paths.INSTALLED`
    has_list: bool  # `paths.INSTALLED` exists
    setup_digest: str = ""
    has_user: bool
    has_member: bool
    token: str  # of the cluster of its recorded member; empty if that is not certain
    unmounted: str
    login_shell: str  # of the user for SSH

    @classmethod
    def read(cls, printed: str) -> Self:
        """Parse the output of inventory.sh."""
        values = values_by_word(printed)
        return cls(
            directories=frozenset(values["store"]),
            missing_files=tuple(values["missing"]),
            has_list=bool(values["list"]),
            setup_digest="".join(values["digest"]),
            has_user=bool(values["user"]),
            has_member=bool(values["member"]),
            token="".join(values["token"]),
            unmounted="".join(values["unmounted"]),
            login_shell="".join(values["shell"]),
        )

    def is_own(self, token_prefix: str) -> bool:
        """Return whether the host's etcd cluster token starts with this stack's `token_prefix`."""
        return bool(self.token) and self.token.startswith(token_prefix)

    def is_missing(self, directory: str) -> bool:
        """Return whether `directory` is absent or incomplete, and not just unmounted."""
        return directory not in self.directories and not is_installation_hidden(self.unmounted)

    def missing(self, command: str, stdin: str) -> tuple[str, ...]:
        """Return what the install script with this command and stdin created that is now gone."""
        if is_installation_hidden(self.unmounted):
            return ()
        # Before 0.4.0, the arguments were in the command line.
        arguments = stdin.partition("\n")[0] if stdin.startswith("set -- ") else command
        directories = NAMED_DIRECTORY.findall(arguments)
        directories += [str(paths.CREDENTIALS / name) for name in CREDENTIALS.findall(stdin)]
        missing = [directory for directory in directories if self.is_missing(directory)]
        had_list = str(paths.INSTALLED) in stdin  # earlier releases wrote none
        if had_list and not self.has_list:
            missing.append(str(paths.INSTALLED))
        else:
            missing += self.missing_files
        # A host has another digest after it was restored from a backup, or after a killed run.
        if not missing and set(SETUP_DIGEST.findall(stdin)) - {self.setup_digest}:
            missing.append(LAST_SETUP)
        if not self.has_user:
            missing.append(MISSING_USER)
        return tuple(missing)


def is_installation_hidden(unmounted: str) -> bool:
    """Return whether a mount point other than etcd's data directory is not mounted."""
    return unmounted not in {"", str(paths.DATA)}


def describe_missing(missing: Iterable[str]) -> str:
    """List the first MAX_NAMED items, followed by the number of remaining ones."""
    things = list(missing)
    named = ", ".join(things[:MAX_NAMED])
    if len(things) <= MAX_NAMED:
        return named
    return f"{named} and {len(things) - MAX_NAMED} more"
