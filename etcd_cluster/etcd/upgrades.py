"""Decides whether a running cluster can do a rolling upgrade or downgrade to a release. Pure."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from etcd_cluster.etcd.versions import MINORS, Version

# The oldest release that every member must run before the first member runs this minor version
# (etcd's upgrade guides; 3.5.32 has the member list in the v3 store, and `check v2store`).
REQUIRED_BEFORE = {"3.6": Version(3, 5, 32), "3.7": Version(3, 6, 11)}


@dataclass(frozen=True)
class Obstacle:
    """The reason why the members cannot change to a release.

    If neither `first` nor `downgrade` is set, the reason is that members are unhealthy.
    """

    message: str
    first: str = ""  # the minor version whose latest release must be installed first
    downgrade: bool = False  # the user has to ask for the downgrade


def upgrade_obstacle(
    running: Mapping[str, Version],
    wanted: Version,
    *,
    unhealthy: Collection[str],
    asked: str = "",
    ordered: str = "",
) -> Obstacle | None:
    """Return what prevents a change to the release `wanted` now, or None if nothing does.

    `asked` is the minor version configured in release.downgrade. `ordered` is the target minor
    version of a downgrade that is already enabled in etcd.
    """
    behind: dict[str, Version] = {}
    ahead: dict[str, Version] = {}
    too_far: dict[str, Version] = {}
    for name, version in running.items():
        distance = _minor_index(version) - _minor_index(wanted)
        if abs(distance) > 1:
            too_far[name] = version
        elif distance < 0:
            behind[name] = version
        elif distance > 0:
            ahead[name] = version

    if too_far:
        return Obstacle(
            f"etcd can change only one minor version at a time, but {_list_releases(too_far)}.",
            first=min(_next_minor(version, wanted) for version in too_far.values()),
        )
    # Unhealthy members prevent a change from starting, but not from being completed.
    if behind:
        has_begun = len(behind) < len(running)
        return _obstacle_to_later_minor(behind, wanted, () if has_begun else unhealthy)
    if ahead and len(ahead) == len(running):
        has_begun = ordered == wanted.minor
        return _obstacle_to_earlier_minor(ahead, wanted, () if has_begun else unhealthy, asked)
    return None


def _obstacle_to_later_minor(
    behind: Mapping[str, Version], wanted: Version, unhealthy: Collection[str]
) -> Obstacle | None:
    floor = REQUIRED_BEFORE.get(wanted.minor)
    if floor:
        too_old = {name: version for name, version in behind.items() if version < floor}
        if too_old:
            return Obstacle(
                f"every member must run {floor} or a later release of {floor.minor} "
                f"before the first member runs {wanted.minor}, but {_list_releases(too_old)}.",
                first=floor.minor,
            )
    if unhealthy:
        current = next(iter(behind.values()))
        return Obstacle(
            "all members must be healthy "
            f"before an upgrade from {current.minor} to {wanted.minor}, "
            f"but these are not: {', '.join(sorted(unhealthy))}."
        )
    return None


def _obstacle_to_earlier_minor(
    ahead: Mapping[str, Version], wanted: Version, unhealthy: Collection[str], asked: str
) -> Obstacle | None:
    """Return what prevents a downgrade to `wanted` after all members were upgraded, or None.

    etcd must then convert its data to the earlier minor version. That requires that `asked`, the
    value of release.downgrade, is that version, and that no member is `unhealthy`.
    """
    if asked != wanted.minor:
        return Obstacle(
            f"all members run a later minor version ({_list_releases(ahead)}), "
            f"and {wanted} cannot read their data.",
            downgrade=True,
        )
    if unhealthy:
        return Obstacle(
            f"all members must be healthy before etcd downgrades the data to {wanted.minor}, "
            f"but these are not: {', '.join(sorted(unhealthy))}."
        )
    return None


def _minor_index(version: Version) -> int:
    """Return the position of the version's minor version in MINORS, or -2 if it is unsupported."""
    return MINORS.index(version.minor) if version.minor in MINORS else -2


def _next_minor(version: Version, wanted: Version) -> str:
    """Return the minor version that is one step from `version` toward `wanted`."""
    direction = 1 if version < wanted else -1
    return f"{version.major}.{version.minor_number + direction}"


def _list_releases(versions: Mapping[str, Version]) -> str:
    return ", ".join(f"{name} runs {version}" for name, version in sorted(versions.items()))
