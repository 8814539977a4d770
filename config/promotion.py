"""Schema for promotion, which holds a change back until another stack has run it."""

from datetime import timedelta
from typing import Annotated

from pydantic import AfterValidator, Field

from etcd_cluster.common.config_model import Kind, Malformed, Strict
from etcd_cluster.common.quantities import Duration
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.types import Text
from etcd_cluster.etcd.options.extra import OPTIONS
from etcd_cluster.etcd.options.names import option_name
from etcd_cluster.etcd.settings import Settings

# Values of `override` that mean "off" and are not a reason.
NO_REASONS = {"no", "n", "false", "off", "0", "none", "null"}


def parse_exception_key(text: str) -> str:
    """Normalize an entry of `promotion.except`. Raise Malformed unless promotion can delay it."""
    first, *rest = text.removeprefix("etcd-cluster:").split(".")
    if first == "release" and (not rest or rest[0] in ReleaseSource.model_fields):
        return first if rest[:1] in ([], ["version"]) else f"{first}.{rest[0]}"
    if text in {"profile", "etcd-cluster:profile"}:
        return "profile"
    if [first, *rest[:-1]] == ["settings", "extra"]:
        return _extra_key(option_name(rest[-1]))
    if first == "settings" and (not rest or rest[0] in Settings.model_fields):
        return ".".join([first, *rest])
    raise Malformed(
        "is not a key whose changes wait for another stack",
        "write release, or a setting such as settings.quota",
    )


def _extra_key(name: str) -> str:
    if name not in OPTIONS:
        fix = "write one option or one feature gate, such as settings.extra.max-learners"
        raise Malformed("is not a key whose changes wait for another stack", fix)
    return f"settings.extra.{name}"


ExceptionKey = Annotated[str, AfterValidator(parse_exception_key), Kind("key")]


class Promotion(Strict):
    """Requires another stack to run a change of `release` or `settings` first."""

    source: Text = Field(
        alias="from",
        description="The stack that runs changes first: a stack in the same organization and "
        "project, or `organization/project/stack`. If its backend is unreachable from here, use a "
        "`.json` file with its outputs (`pulumi stack output --json`).",
        examples=["staging"],
    )
    healthy_for: Duration = Field(
        default=timedelta(days=1),
        description="How long that stack must have run the new value before this stack accepts it.",
    )
    exceptions: tuple[ExceptionKey, ...] = Field(
        default=(),
        alias="except",
        description="The keys that differ between the stacks on purpose. Changes to them are not "
        "held back, and `etcd-cluster promote` does not copy them. With a key below `release`, "
        "such as `release.url`, a new version still waits.",
        examples=[["settings.quota"]],
    )
    override: Text | None = Field(
        default=None,
        description="The reason why a change cannot wait. It lets one change through, and the "
        "next change needs a different reason. `no`, `false` and `off` do not count as reasons.",
        examples=["CVE-2026-1234: cannot wait"],
    )

    @property
    def reason(self) -> str:
        """The reason given in `override`, or an empty string if it is unset or switched off."""
        text = self.override or ""
        return "" if text.lower() in NO_REASONS else text
