"""Orders the keys to restore, given that controllers act between transactions. Pure.

Controllers delete objects whose owner is missing, and create what a namespace or workload lacks. So
objects related by ownership form a family, which is written in one transaction if it fits.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain

from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.differences import Difference, batches, objects_of, request_size

Transaction = list[list[Difference]]  # families
Relations = Mapping[bytes, Sequence[bytes]]

CONTAINERS = (kubernetes.DEFINITIONS, kubernetes.NAMESPACES)
OTHER = b"(other)"
CUSTOM = b"(custom)"
STAGES = (
    (kubernetes.DEFINITIONS,),
    (kubernetes.NAMESPACES,),
    (kubernetes.ACCOUNTS,),
    (kubernetes.CLAIMS,),
    (kubernetes.VOLUMES,),
    (b"secrets", b"configmaps"),
    (OTHER,),
    (CUSTOM,),
    kubernetes.WORKLOADS,
    kubernetes.RECREATED_KINDS,
)
STAGE_OF = {kind: stage for stage, kinds in enumerate(STAGES) for kind in kinds}


def plan_transactions(writes: Sequence[Difference]) -> list[Transaction]:
    """Group the etcd keys to restore into transactions, with owners before their dependents.

    An interrupted restore can be repeated after any of them.
    """
    if not objects_of(writes):  # the same result, but much faster for many keys
        return list(batches(([one] for one in sorted(writes)), request_size))
    owners = restored_owners(writes)
    groups: list[list[Difference]] = []
    for family in sorted(_families(writes, owners), key=_family_rank):
        groups += batches(_owners_first(family, owners), lambda one: one.request_size)
    return list(batches(groups, request_size, len))


def writes_of(transactions: Iterable[Transaction]) -> list[Difference]:
    """Flatten these transactions into an ordered list of writes."""
    return list(chain.from_iterable(chain.from_iterable(transactions)))


def restored_owners(writes: Sequence[Difference]) -> dict[bytes, list[bytes]]:
    """Map the etcd key of each owned Kubernetes object to its owners' keys among `writes`."""
    objects = objects_of(writes)
    by_uid = {(stored.parts.root, stored.metadata.uid): key for key, stored in objects.items()}
    owners: dict[bytes, list[bytes]] = {}
    for key, stored in objects.items():
        for owner in stored.metadata.owners:
            if owner_key := by_uid.get((stored.parts.root, owner.uid)):
                owners.setdefault(key, []).append(owner_key)
    return owners


def _ties(writes: Sequence[Difference], owners: Relations) -> Iterator[tuple[bytes, bytes]]:
    """Yield the pairs of etcd keys that must be restored in the same transaction."""
    objects = objects_of(writes)
    for key, stored in objects.items():
        for owner in owners.get(key, ()):
            if objects[owner].parts.kind not in CONTAINERS:  # these come first anyway
                yield key, owner
        root, kind, namespace, name = stored.parts
        is_automatic = (kind, name) in {kubernetes.DEFAULT_ACCOUNT, kubernetes.ROOT_CERTIFICATE}
        if is_automatic and kubernetes.namespace_key(root, namespace) in objects:
            yield key, kubernetes.namespace_key(root, namespace)


def _families(writes: Sequence[Difference], owners: Relations) -> Iterator[list[Difference]]:
    relatives = defaultdict(list)
    for first, second in _ties(writes, owners):
        relatives[first].append(second)
        relatives[second].append(first)
    left = {one.key: one for one in writes}
    while left:
        family = []
        waiting = [left.popitem()[1]]
        while waiting:
            member = waiting.pop()
            family.append(member)
            waiting += [left.pop(key) for key in relatives.get(member.key, ()) if key in left]
        yield sorted(family, key=lambda one: (_stage(one), one.key))


def _stage(write: Difference) -> int:
    is_custom = write.stored and write.stored.parts.definition
    return STAGE_OF.get(write.kind, STAGE_OF[CUSTOM if is_custom else OTHER])


def _family_rank(family: Sequence[Difference]) -> tuple[int, int, bytes]:
    """Return the sort key that sets when a group of related Kubernetes objects is restored."""
    first = family[0]
    deciding = first if first.kind in CONTAINERS else family[-1]
    return _stage(deciding), _stage(first), first.key


def _owners_first(family: Sequence[Difference], owners: Relations) -> Iterator[Difference]:
    left = {one.key: one for one in family}
    while left:
        free = [key for key in left if left.keys().isdisjoint(owners.get(key, ()))]
        # If none is free, the ownership is circular.
        yield from map(left.pop, free or list(left))
