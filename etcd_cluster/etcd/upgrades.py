"""Which other releases a running cluster can change to, one member at a time. Pure."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from etcd_cluster.etcd.versions import MINORS, Version

# The oldest release that every member must run before the first member runs this minor version
# (etcd's upgrade guides; 3.5.32 has the member list in the v3 store, and `check v2store`).
REQUIRED_BEFORE = {"3.6": Version(3, 5, 32), "3.7": Version(3, 6, 11)}


@dataclass(frozen=True)
class Obstacle:
    """Why the members cannot change to a release. With neither `first` nor `downgrade`, members are unhealthy."""

    words: str
    first: str = ""  # the minor version whose latest release has to come first
    downgrade: bool = False  # the user has to ask for the downgrade


def upgrade_obstacle(
    running: Mapping[str, Version],
    wanted: Version,
    *,
    unhealthy: Collection[str],
    asked: str = "",
    ordered: str = "",
) -> Obstacle | None:
    """Why the members cannot change to the release `wanted` now; None if they can.

    `asked` is the minor version of release.downgrade in the configuration. `ordered` is the minor version of a
    downgrade that is already enabled in etcd.
    """
    behind = {
        name: version for name, version in running.items() if _minor(version) < _minor(wanted)
    }
    ahead = {name: version for name, version in running.items() if _minor(version) > _minor(wanted)}
    if far := {
        name: version
        for name, version in running.items()
        if abs(_minor(version) - _minor(wanted)) > 1
    }:
        between = min(_between(version, wanted) for version in far.values())
        return Obstacle(
            f"etcd can change only one minor version at a time, but {_listed(far)}.", first=between
        )
    if behind:
        return _upward(behind, wanted, unhealthy if len(behind) == len(running) else ())
    if ahead and len(ahead) == len(running):
        return _downward(ahead, wanted, unhealthy if ordered != wanted.minor else (), asked)
    return None


def _upward(
    behind: Mapping[str, Version], wanted: Version, unhealthy: Collection[str]
) -> Obstacle | None:
    floor = REQUIRED_BEFORE.get(wanted.minor)
    if floor and (low := {name: version for name, version in behind.items() if version < floor}):
        return Obstacle(
            f"every member must run {floor} or a later release of {floor.minor} before the first member runs "
            f"{wanted.minor}, but {_listed(low)}.",
            first=floor.minor,
        )
    if unhealthy:
        return Obstacle(
            f"all members must be healthy before an upgrade from {next(iter(behind.values())).minor} to "
            f"{wanted.minor}, but these are not: {', '.join(sorted(unhealthy))}."
        )
    return None


def _downward(
    ahead: Mapping[str, Version], wanted: Version, unhealthy: Collection[str], asked: str
) -> Obstacle | None:
    """If all members run the later minor version, only etcd itself can downgrade their data."""
    if asked != wanted.minor:
        words = f"all members run a later minor version ({_listed(ahead)}), and {wanted} cannot read their data."
        return Obstacle(words, downgrade=True)
    if unhealthy:
        return Obstacle(
            f"all members must be healthy before etcd downgrades the data to {wanted.minor}, but these are not: "
            f"{', '.join(sorted(unhealthy))}."
        )
    return None


def _minor(version: Version) -> int:
    return MINORS.index(version.minor) if version.minor in MINORS else -2


def _between(version: Version, wanted: Version) -> str:
    """The next minor version on the way to `wanted`."""
    number = version.minor_number + (1 if version < wanted else -1)
    return f"{version.major}.{number}"


def _listed(versions: Mapping[str, Version]) -> str:
    return ", ".join(f"{name} runs {version}" for name, version in sorted(versions.items()))
