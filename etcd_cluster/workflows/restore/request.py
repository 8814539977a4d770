"""What the user has asked a restore to do."""

from dataclasses import dataclass

LATEST = "latest"  # the newest backup


@dataclass(frozen=True, kw_only=True)
class RestoreRequest:
    """Which snapshot is restored, and how. The options of `restore` describe the fields."""

    typed_source: str | None
    lost: tuple[str, ...]
    again: bool
    disable_auth: bool
    no_checksum: bool
    as_configured: bool
    skip_patroni_check: bool
    abort: bool
    finish: bool

    @property
    def source(self) -> str:
        """The value of --from, or its default."""
        return LATEST if self.typed_source is None else self.typed_source

    @property
    def chooses_snapshot(self) -> bool:
        """Whether an option says which snapshot is restored, or how."""
        return self.typed_source is not None or self.again or self.disable_auth or self.no_checksum
