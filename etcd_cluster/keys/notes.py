"""Builds the notes that the user should read before Kubernetes objects are restored. Pure."""

from collections.abc import Collection, Iterator, Sequence

from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.differences import Difference, objects_of
from etcd_cluster.keys.kubernetes import StoredObject
from etcd_cluster.state.keys import key_lines, printable_key

BY_KIND = {
    kubernetes.SERVICES: (
        "A newer Service can have the address or the node port of a restored one. "
        "Look for the event ClusterIPAlreadyAllocated."
    ),
    kubernetes.CLAIMS: "A claim whose volume is gone gets the phase Lost.",
    kubernetes.ACCOUNTS: "Tokens of the restored service accounts work again.",
}
LEFT_OUT = (
    "Pods, Endpoints and EndpointSlices are skipped, because controllers create them again. "
    "If one has no controller, name its key as a PREFIX."
)
OWN_MANAGERS = (
    "kubectl",
    "kubeadm",
    "kubelet",
    "kube-controller",
    "kube-scheduler",
    "kube-apiserver",
)


def object_notes(writes: Sequence[Difference], doomed: Sequence[bytes]) -> Iterator[str]:
    """Yield warnings about restoring these Kubernetes objects; `doomed` will be deleted again."""
    objects = objects_of(writes)
    if not objects:
        return
    kinds = {stored.parts.kind for stored in objects.values()}
    yield from (note for kind, note in BY_KIND.items() if kind in kinds)
    yield from _unchecked_notes(objects.values())
    if repeated := [key for key, stored in objects.items() if stored.runs_again]:
        yield (
            "These Jobs and CronJobs can repeat work that they have done since. "
            f"Use --without to skip one:{_key_lines(repeated)}"
        )
    if doomed:
        yield (
            "Kubernetes deletes these objects again, because their owners are missing or their "
            f"deletion had started:{_key_lines(doomed)}"
        )
    yield _operators_note(objects.values())


def _unchecked_notes(objects: Collection[StoredObject]) -> Iterator[str]:
    forms = {stored.form for stored in objects}
    if any(form.definition and not form.version for form in forms):
        yield "The versions of encrypted custom resources are not checked."
    if not all(stored.is_readable for stored in objects):
        yield "The owners and UIDs of encrypted objects are not checked."
    if any(form.encryption.startswith(b"k8s:enc:kms:") for form in forms):
        yield (
            "Warning: the ID of the KMS key is not checked, only the name of the provider. If your "
            "KMS no longer has the key of that time, the list of these objects fails."
        )


def _operators_note(objects: Collection[StoredObject]) -> str:
    note = "Pause operators and GitOps tools first: they can delete or replace what comes back."
    managers = {name for stored in objects for name in stored.metadata.managers}
    others = sorted(name for name in managers if name and not name.startswith(OWN_MANAGERS))
    if others:
        names = printable_key(", ".join(others).encode(errors="replace"))
        note += f" These programs have written the objects: {names}."
    return note


def _key_lines(keys: Sequence[bytes]) -> str:
    return "".join(f"\n{line}" for line in key_lines(keys))
