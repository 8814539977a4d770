"""Files with secrets on this machine: only their owner can read them, and git ignores them.

They wait for the rollout if the stack has no cluster yet, or if they have other secrets now: the
rollout may find that the hosts belong to a lost stack with the same name.
"""

import os
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pulumi

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.stack.folders import Folders
from etcd_cluster.operations.stack.recovery_files import create_private_folder


@dataclass(frozen=True, kw_only=True)
class WriteGate:
    """Decides when a run may write the files of its stack.

    A stack whose state is lost can have the same name.
    """

    has_cluster: bool  # since an earlier run
    cluster_id: pulumi.Output[str]  # known when the rollout of this run has succeeded

    def run(self, write: Callable[[], None], *, replaces_other_secrets: bool) -> None:
        """Writes now, or after the rollout, which shows that the hosts belong to this stack.

        A stack with a cluster does not wait: clients need renewed certificates also if a member is
        down.
        """

        def write_or_explain(_: object) -> None:
            with explained_errors():
                write()

        if self.has_cluster and not replaces_other_secrets:
            write_or_explain(None)
        else:
            self.cluster_id.apply(write_or_explain)


def cluster_folders(spec: ClusterSpec) -> Folders:
    """The folders of this cluster of the current stack."""
    return Folders.of(pulumi.get_stack(), spec.name, by_name=spec.by_name)


@contextmanager
def explained_errors() -> Iterator[None]:
    """In this context, a file that cannot be read or written is an error without a traceback."""
    try:
        yield
    except OSError as error:
        raise pulumi.RunError(
            f"{error.filename or 'a file'} cannot be written on this machine: {error.strerror}. "
            "Repair this, then run 'pulumi up' again"
        ) from None


def read_file(path: Path) -> str:
    """The text of the file; empty if it does not exist."""
    with explained_errors():
        return path.read_text(errors="replace") if path.exists() else ""


def write_files(target: Path, files: Mapping[str, str]) -> None:
    """Writes the files with mode 0600, into a directory with mode 0700. Correct files stay."""
    create_private_folder(target)
    for name, content in files.items():
        _write_file(target / name, content)


def _write_file(path: Path, content: str) -> None:
    if read_file(path) == content and path.stat().st_mode & 0o777 == 0o600:
        return
    descriptor, temporary = tempfile.mkstemp(dir=path.parent)  # mode 0600 from the start
    with os.fdopen(descriptor, "w") as file:
        file.write(content)
    Path(temporary).rename(path)
