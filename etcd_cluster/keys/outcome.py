"""Reports which keys `restore-keys` restored, and what to do about the others. Pure."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal

from etcd_cluster.advice.actions import AGAIN, Again, ByHand
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.text_layout import count_text
from etcd_cluster.keys import kubernetes, races
from etcd_cluster.keys.differences import Difference, KeyComparison, objects_of
from etcd_cluster.keys.kubernetes import StoredObject
from etcd_cluster.keys.refusals import NEW_CLAIMS_OPTION
from etcd_cluster.state.keys import key_lines

Loss = Literal["vanished", "created", "busy", "doomed"]
STOP_CLIENT = ByHand(task="stop_client", text="stop the client or controller that does this")
WITH_OWNERS = ByHand(
    task="choose_keys", text="restore them with their owners, or from an earlier source"
)
LOSSES: dict[Loss, tuple[str, FixOption]] = {  # what has happened, and what to do
    "vanished": ("Deleted again", fix_option(STOP_CLIENT, AGAIN)),
    "created": (
        "Created by another client during this run",
        fix_option(STOP_CLIENT, Again(add=("--overwrite",)), when="you want the former values"),
    ),
    "busy": ("Changed too often for an overwrite", fix_option(STOP_CLIENT, AGAIN)),
    "doomed": (
        "Deleted by Kubernetes soon, because owners are missing or the deletion had started",
        fix_option(
            WITH_OWNERS, note="If an owner exists with another UID, delete that owner first."
        ),
    ),
}


@dataclass(frozen=True, kw_only=True)
class KeyOutcome:
    """The result of a `restore-keys` run."""

    written: int = 0
    losses: Mapping[bytes, Loss] = field(default_factory=dict)
    are_controllers_stopped: bool = False  # False also if the run had no need to check


def is_transient(write: Difference) -> bool:
    """Return whether Kubernetes routinely deletes or recreates the object under this etcd key."""
    return write.stored is not None and write.stored.is_transient


def doomed_keys(objects: Mapping[bytes, StoredObject], live_uids: Collection[str]) -> list[bytes]:
    """Return the etcd keys of restored objects that Kubernetes will delete again.

    An object is deleted if its deletion had already started, or if all its owners are gone. An
    owner exists if it is among the `objects` that stay, or if its UID is in `live_uids`. Objects
    that Kubernetes routinely deletes and recreates are not returned.
    """
    staying = {key: one for key, one in objects.items() if not one.metadata.is_deleting}
    # An encrypted object with the name of an owner counts as this owner.
    encrypted = [one.parts for one in objects.values() if not one.is_readable]
    samples = {parts.resource: parts for parts in encrypted}.values()

    def is_orphan(stored: StoredObject, uids: Collection[str]) -> bool:
        for owner in stored.metadata.owners:
            keys = kubernetes.possible_owner_keys(owner, stored.parts, samples)
            if owner.uid in uids or not objects.keys().isdisjoint(keys):
                return False
        return bool(stored.metadata.owners)

    while True:
        uids = {stored.metadata.uid for stored in staying.values()}.union(live_uids)
        orphans = [key for key, stored in staying.items() if is_orphan(stored, uids)]
        if not orphans:
            return [
                key for key, one in objects.items() if key not in staying and not one.is_transient
            ]
        for key in orphans:
            del staying[key]


def outcome_lines(
    outcome: KeyOutcome, comparison: KeyComparison, *, overwrites: bool
) -> Iterator[str]:
    """Yield the lines of the report that `restore-keys` prints."""
    totals = comparison.totals
    if outcome.written:
        yield f"{count_text(outcome.written, 'key was', 'keys were')} written, and read back."
    else:
        yield f"No key was written{_why_nothing(comparison, overwrites=overwrites)}."
    if totals["same"]:
        yield f"{count_text(totals['same'], 'key has', 'keys have')} the same value already."
    if totals["changed"] and not overwrites:
        changed = count_text(totals["changed"], "key has", "keys have")
        yield f"{changed} another value, which stays. --overwrite replaces such values."
        objects = objects_of(one for one in comparison.differences if not is_transient(one))
        replaced = [key for key, stored in objects.items() if stored.is_replaced]
        yield from _listed("Of these, replaced by a new object with another UID", replaced)
    if totals["leased"]:
        leased = count_text(totals["leased"], "key with a lease was", "keys with leases were")
        yield f"{leased} skipped."
    yield from _loss_lines(outcome.losses, comparison)
    if outcome.are_controllers_stopped:
        yield f"Now start {races.EVERYWHERE}\n{races.START}"
    elif outcome.written and objects_of(comparison.differences):
        yield "Now restart kube-controller-manager on every control plane node, or start it."


def _why_nothing(comparison: KeyComparison, *, overwrites: bool) -> str:
    totals = comparison.totals
    if comparison.to_write(overwrites=overwrites):
        return ": other clients were faster"
    if totals["same"] or totals["changed"]:
        return ": none of the chosen keys of this source is missing in the cluster"
    return ": all chosen keys have leases" if totals["leased"] else ": --without excludes all keys"


def _loss_lines(losses: Mapping[bytes, Loss], comparison: KeyComparison) -> Iterator[str]:
    claims = {one.key for one in comparison.differences if one.kind == kubernetes.CLAIMS}
    new_claims = {key for key in claims if losses.get(key) == "created"}
    if losses:
        lost = count_text(len(losses), "key was", "keys were")
        yield f"The restore is not complete: {lost} not restored."
    if new_claims:
        yield from _listed("Replaced by a new claim, whose volume can be empty", new_claims)
        yield str(NEW_CLAIMS_OPTION)
    for loss, (event, advice) in LOSSES.items():
        if keys := [key for key in losses.keys() - new_claims if losses[key] == loss]:
            yield from _listed(event, keys)
            yield str(advice)


def _listed(heading: str, keys: Collection[bytes]) -> Iterator[str]:
    if keys:
        yield f"{heading} ({count_text(len(keys), 'key')}):"
        yield from key_lines(sorted(keys))
