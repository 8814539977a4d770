"""Writes local files that contain secrets. Only their owner can read them, and git ignores them.

Writing waits for the rollout if the stack has no cluster yet, or if the files contain different
secrets. The rollout may find that the hosts belong to a lost stack with the same name.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pulumi

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.engine import messages
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.folders import Folders


@dataclass(frozen=True, kw_only=True)
class WriteGate:
    """Delays writing local secrets until the rollout has succeeded, if they could replace others.

    The existing files may be the only copy of the secrets of a lost stack with the same name.
    """

    has_cluster: bool  # since an earlier run
    cluster_id: pulumi.Output[str]  # known when the rollout of this run has succeeded

    def run(self, write: Callable[[], None], *, replaces_other_secrets: bool) -> None:
        """Call `write` now, or only after the rollout has succeeded if writing now is unsafe.

        It is unsafe if the cluster is new, or if `write` would overwrite the secrets of another
        stack (`replaces_other_secrets`). Otherwise do not wait: clients need renewed certificates
        even while a member is down and the rollout fails.
        """

        def write_or_explain(_: object) -> None:
            with explained_errors():
                write()

        if self.has_cluster and not replaces_other_secrets:
            write_or_explain(None)
        else:
            self.cluster_id.apply(write_or_explain)


def cluster_folders(spec: ClusterSpec) -> Folders:
    """Return the local folders of this cluster in the current stack."""
    return Folders.of(pulumi.get_stack(), spec.name, by_name=spec.by_name)


@contextmanager
def explained_errors() -> Iterator[None]:
    """Convert an OSError in this context to a RunError, which Pulumi prints without a traceback."""
    try:
        yield
    except OSError as error:
        raise messages.run_error(
            f"this machine cannot write {error.filename or 'a file'}: {error.strerror}. "
            f"Check its permissions and the free space, then run {quoted_pulumi('up')} again"
        ) from None


def read_file(path: Path) -> str:
    """Return the text of a file, or "" if it does not exist."""
    with explained_errors():
        return path.read_text(errors="replace") if path.exists() else ""
