"""Locates a cluster's directories in the project on the operator's machine."""

from dataclasses import dataclass
from pathlib import Path
from typing import Self

CLIENTS = Path(".clients")
RECOVERY = Path(".recovery")


@dataclass(frozen=True)
class Folders:
    """The local directories of one cluster. `stack` may include the organization and project."""

    stack: str
    cluster: str = ""  # empty: the one cluster of the stack, which `EtcdCluster` has created

    @classmethod
    def of(cls, stack: str, cluster: str, *, by_name: bool) -> Self:
        """Return a cluster's local directories. With `by_name`, paths include the cluster name."""
        return cls(stack, cluster if by_name else "")

    @property
    def clients(self) -> Path:
        """The directory that contains one subdirectory per client."""
        return CLIENTS / self._own_part

    @property
    def recovery(self) -> Path:
        """The directory for the recovery sheet and snapshots. It survives `pulumi destroy`."""
        return RECOVERY / self._own_part

    @property
    def _own_part(self) -> Path:
        return Path(self.stack.rpartition("/")[2], self.cluster)
