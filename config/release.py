"""Schema for the etcd release."""

from typing import Annotated, Literal

from pydantic import Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.config.types import Release, Sha256, Text, WebUrl
from etcd_cluster.etcd.effects import Effect, RefusedIf


class ReleaseSource(Strict):
    """The release of etcd that every member runs, and the source of its binaries."""

    version: Annotated[Release, Effect.RESTART, RefusedIf("it skips a minor version")] = Field(
        description="The version of etcd.", examples=["3.6.18"]
    )
    directory: Annotated[Text | None, Effect.RESTART] = Field(
        default=None,
        description="A local directory with etcd, etcdctl, etcdutl and a SHA256SUMS file. "
        "Set only one of `directory`, `archive` and `url`.",
        examples=[".cache/release/3.6.18"],
    )
    archive: Annotated[Text | None, Effect.RESTART] = Field(
        default=None,
        description="A local archive from the etcd project, "
        "or a local Debian package with etcd and etcdctl.",
        examples=["etcd-v3.6.18-linux-amd64.tar.gz"],
    )
    url: Annotated[WebUrl | None, Effect.LIVE] = Field(
        default=None,
        description="The URL of an archive from the etcd project, or of a Debian package.",
        examples=["https://example.org/etcd-v3.6.18-linux-amd64.tar.gz"],
    )
    sha256: Annotated[Sha256 | None, Effect.RESTART] = Field(
        default=None, description="The SHA-256 checksum of the archive or package."
    )
    delivery: Annotated[Literal["pull", "push"] | None, Effect.LIVE] = Field(
        default=None,
        description="`pull`: each host downloads `url`. `push`: this machine downloads `url` once "
        "and uploads the file to the hosts, which then need no internet access. If not set, "
        "`pull` applies. A local `directory` or `archive` is always uploaded.",
    )

    downgrade: Annotated[Literal["3.5", "3.6"] | None, Effect.RUNS] = Field(
        default=None,
        description="The minor version of `version`, to confirm going back one minor version "
        "after all members were upgraded. etcd then downgrades the cluster's data. If not set, "
        "such a change is refused.",
    )

    @property
    def sources(self) -> tuple[str, ...]:
        """The names of the source keys (`directory`, `archive`, `url`) that are set."""
        return tuple(
            key for key in ("directory", "archive", "url") if getattr(self, key) is not None
        )
