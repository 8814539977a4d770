"""The folders of one cluster in the project, on the operator's machine."""

from dataclasses import dataclass
from pathlib import Path
from typing import Self

CLIENTS = Path(".clients")
RECOVERY = Path(".recovery")


@dataclass(frozen=True)
class Folders:
    """The name of the stack can include its organization and its project."""

    stack: str
    cluster: str = ""  # empty: the one cluster of the stack, which `EtcdCluster` has created

    @classmethod
    def of(cls, stack: str, cluster: str, *, by_name: bool) -> Self:
        """The folders of this cluster. `by_name` is the field of its ClusterSpec or Desired."""
        return cls(stack, cluster if by_name else "")

    @property
    def clients(self) -> Path:
        """It has a directory for each client."""
        return CLIENTS / self._own_part

    @property
    def recovery(self) -> Path:
        """It has the recovery page and saved snapshots, which stay after `pulumi destroy`."""
        return RECOVERY / self._own_part

    @property
    def _own_part(self) -> Path:
        return Path(self.stack.rpartition("/")[2], self.cluster)
