"""Refuses a new limit on a client's keys if that limit would not hold.

Limits that the cluster already has are only warnings, so that it can still be repaired or upgraded.
"""

from collections.abc import Callable, Iterator, Mapping
from itertools import permutations
from typing import NamedTuple

from etcd_cluster.advice.actions import UP, ByHand, ChangeRelease, RevertKeys
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.etcd.versions import EXACT_RANGES, Version
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.review.changes import Changes

Limits = Mapping[str, set[str]]  # the prefixes that each client can read, unless it has all keys


class Overreach(NamedTuple):
    """A prefix that covers another client's keys only because it lacks a final slash."""

    client: str
    prefix: str
    other: str
    other_prefix: str


def new_limit_refusal(changes: Changes) -> Refusal | None:
    """Return a refusal if this run limits a client that could still read other keys, or None."""
    before = (
        {} if changes.is_first_run else _limits(changes.names("clients"), changes.previous_text)
    )
    after = _limits(changes.names("clients"), changes.text)
    if new := set(_overreaches(after)) - set(_overreaches(before)):
        return _overreach_refusal(min(new))
    narrowed = [name for name in after if _is_narrowed(before.get(name, {""}), after[name])]
    version = Version.parse(changes.text("release", "version"))
    if narrowed and version < EXACT_RANGES[version.minor]:
        return _release_refusal(narrowed, version, can_revert=not changes.is_first_run)
    return None


def _limits(clients: list[str], text: Callable[..., str]) -> Limits:
    """Return the limits of the configuration in which `text` looks up a key path."""
    if text("authentication") != "true":
        return {}
    limits = {}
    for name in clients:
        lists = [text("clients", name, "access", key) for key in ("read", "write")]
        if prefixes := {prefix for entries in lists for prefix in entries.split(", ") if prefix}:
            limits[name] = prefixes
    return limits


def _is_narrowed(before: set[str], after: set[str]) -> bool:
    return not all(prefix.startswith(tuple(after)) for prefix in before)


def _overreaches(limits: Limits) -> Iterator[Overreach]:
    for client, other in permutations(limits, 2):
        for inner in limits[other]:
            covering = [prefix for prefix in limits[client] if inner.startswith(prefix)]
            if covering and not any(_is_whole_part(prefix, inner) for prefix in covering):
                yield Overreach(client, min(covering), other, inner)


def _is_whole_part(outer: str, inner: str) -> bool:
    """Return whether `outer` ends where a part of `inner` does: /a in /a/b/, but not in /ab/."""
    return not outer[-1].isalnum() or f"{inner}/".startswith(f"{outer}/")


def _overreach_refusal(found: Overreach) -> Refusal:
    key = f"`clients.{found.client}.access`"
    add_slash = ByHand(task="end_prefix", text=f"write {found.prefix}/ in {key}")
    share = ByHand(task="share_prefix", text=f"add {found.other_prefix} to {key}")
    return refusal(
        f"the prefix {found.prefix} of {found.client} does not end with /, so it also covers "
        f"{found.other_prefix}, the prefix of {found.other}.",
        fix_option(add_slash, UP),
        fix_option(share, UP, when=f"{found.client} may use those keys too"),
    )


def _release_refusal(clients: list[str], version: Version, *, can_revert: bool) -> Refusal:
    upgrade = ChangeRelease(minor=version.minor, version=str(EXACT_RANGES[version.minor]))
    revert = [fix_option(RevertKeys(), UP, when="the limit can wait")] if can_revert else []
    return refusal(
        f"the `access` of {comma_list(clients)} would not hold, because etcd {version} lets a "
        "client read keys outside of its prefixes.",
        fix_option(upgrade, UP),
        *revert,
    )
