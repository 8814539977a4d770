"""Detects restores that no write order makes safe while kube-controller-manager runs. Pure."""

from collections.abc import Iterator, Mapping, Sequence

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.keys import kubernetes, metadata
from etcd_cluster.keys.differences import Difference, objects_of
from etcd_cluster.keys.kubernetes import StoredObject
from etcd_cluster.keys.order import Relations, Transaction, restored_owners, writes_of
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.keys import KeyValue, printable_key

USUAL_LEASE = 15  # seconds
RETRIES = 10  # seconds for another node to see the last renewal and then try to take over
STOP = (
    "  mv /etc/kubernetes/manifests/kube-controller-manager.yaml /etc/kubernetes/\n"
    "  while pgrep -x kube-controller >/dev/null; do sleep 1; done"
)
START = "  mv /etc/kubernetes/kube-controller-manager.yaml /etc/kubernetes/manifests/"
EVERYWHERE = "kube-controller-manager on every control plane node. With kubeadm:"

Objects = Mapping[bytes, StoredObject]
Turns = Mapping[bytes, int]  # the number of the transaction of each key
Races = Iterator[tuple[bytes, str]]  # a key, and the rest of a sentence about it


def find_races(transactions: Sequence[Transaction]) -> dict[bytes, str]:
    """Return how kube-controller-manager could interfere with these restore transactions.

    The result has one reason per affected Kubernetes cluster, keyed by its controllers' Lease key.
    """
    writes = writes_of(transactions)
    objects = objects_of(writes)
    owners = restored_owners(list(filter(_is_absent, writes)))
    turns: dict[bytes, int] = {}
    for turn, transaction in enumerate(transactions):
        turns |= {one.key: turn for one in writes_of([transaction]) if one.stored}
    reasons: dict[bytes, str] = {}
    for key, reason in (
        *_owner_races(objects, owners, turns),
        *_claim_races(objects, turns),
        *_unreadable_races(objects, owners, turns),
    ):
        lease = objects[key].parts.root + kubernetes.CONTROLLERS_LEASE
        reasons.setdefault(lease, f"{printable_key(key)} {reason}")
    return reasons


def _is_absent(write: Difference) -> bool:
    return write.state == "missing" or (write.stored is not None and write.stored.is_replaced)


def _owner_races(objects: Objects, owners: Relations, turns: Turns) -> Races:
    """Yield (key, reason) for restored objects that Kubernetes may delete as having no owner.

    `turns` maps each key to the transaction that writes it. Kubernetes' garbage collector watches
    each kind separately, so it can see an object before its owner even if both are written
    together. It then checks the owner's own owners, which its cache may still list as deleted.
    """
    for key, own_owners in owners.items():
        for owner in own_owners:
            if objects[owner].metadata.owners:
                yield key, "has a chain of owners, which the garbage collector can treat as deleted"
            is_workload = objects[owner].parts.kind in kubernetes.WORKLOADS
            if turns[key] < turns[owner] or (is_workload and turns[key] != turns[owner]):
                yield key, "does not fit into one transaction with its owner"


def _claim_races(objects: Objects, turns: Turns) -> Races:
    """Yield StatefulSets and volumes that would be restored before their PersistentVolumeClaims.

    A StatefulSet creates missing claims, and a volume without its claim is released.
    """
    claims = {key: one.parts for key, one in objects.items() if one.parts.kind == kubernetes.CLAIMS}
    for key, stored in objects.items():
        _, kind, namespace, name = stored.parts
        if kind not in {kubernetes.STATEFUL_SETS, kubernetes.VOLUMES}:
            continue
        later = [parts for claim, parts in claims.items() if turns[claim] > turns[key]]
        if kind == kubernetes.STATEFUL_SETS:
            later = [
                one for one in later if one.namespace == namespace and b"-%b-" % name in one.name
            ]
        if later:
            yield key, f"is restored before the claim {printable_key(later[0].name)}"


def _unreadable_races(objects: Objects, owners: Relations, turns: Turns) -> Races:
    """Yield (key, reason) for unreadable Kubernetes objects if restoring them is risky.

    The owners of an encrypted or unparsable object are unknown, so Kubernetes may delete it as an
    orphan. There is no risk if all keys are written in one transaction, all unreadable objects are
    of one kind, and `owners` is empty.
    """
    unreadable = [key for key, stored in objects.items() if not stored.is_readable]
    kinds = {objects[key].parts.kind for key in unreadable}
    if owners or len(kinds) > 1 or len(set(turns.values())) > 1:
        for key in unreadable:
            cause = "is encrypted" if objects[key].form.encryption else "has an unknown format"
            yield key, f"{cause}, so its owners are not known"


def takeover_seconds(lease: KeyValue) -> int:
    """Return how long a Lease can stay unchanged while a kube-controller-manager is running."""
    return (metadata.number_at(lease.value, metadata.LEASE_SECONDS) or USUAL_LEASE) + RETRIES


def refuse_running_controllers(reason: str) -> Refusal:
    """Refuse to restore keys while kube-controller-manager runs. `reason` describes the race."""
    stop = ByHand(task="stop_controllers", text=f"stop {EVERYWHERE}\n{STOP}\n")
    note = f"Pods and API servers keep running. Afterwards, start it:\n{START}"
    return Refusal(
        problem="kube-controller-manager runs, and can delete or replace objects while they are "
        f"restored:\n  - {reason}\n",
        fix=(fix_option(stop, AGAIN, note=note),),
    )
