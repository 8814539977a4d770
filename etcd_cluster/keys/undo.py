"""Refuses an `--undo` that would leave part of an application behind. Pure.

A deletion in etcd skips the finalizers: pods keep running, and a mounted claim loses its volume.
"""

import shlex
from collections.abc import Sequence
from typing import NamedTuple

from etcd_cluster.advice.actions import Again, ByHand
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.refusals import WITH_KUBECTL
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.keys import first_key_text, printable_key

NEED_KUBERNETES = (
    kubernetes.NAMESPACES,
    kubernetes.DEFINITIONS,
    kubernetes.CLAIMS,
    kubernetes.VOLUMES,
    kubernetes.PODS,
    *kubernetes.WORKLOADS,
)


class CreatedObject(NamedTuple):
    """A Kubernetes object that `restore-keys` created, and that still exists."""

    key: bytes
    parts: kubernetes.ObjectKey
    is_changed: bool  # since that run, so an undo keeps it
    is_encrypted: bool  # so it can be unreadable, and then kubectl cannot delete it


def refuse_undo(objects: Sequence[CreatedObject], *, is_chosen: bool) -> Refusal | None:
    """Return a refusal if deleting restored Kubernetes objects directly in etcd is unsafe.

    `is_chosen` means that the user named their prefixes explicitly.
    """
    deleted = [one for one in objects if not one.is_changed]
    guarded = [one for one in deleted if not (is_chosen and one.is_encrypted)]
    changed = [one.key for one in objects if one.is_changed]
    if active := [one.key for one in guarded if one.parts.kind in NEED_KUBERNETES]:
        problem = f"{first_key_text(active)}: pods and other objects can depend on these."
    elif changed and deleted and not is_chosen:
        problem = f"{first_key_text(changed)}: clients have changed these objects since the run."
    else:
        return None
    fix_options = [_kubectl_option(objects)]
    suspects = [one for one in deleted if one.is_encrypted or one.parts.kind == b"secrets"]
    for resource in sorted({printable_key(one.parts.resource) for one in suspects}):
        when = "API servers cannot read the restored objects of this kind"
        fix_options.append(fix_option(Again(add=(resource,)), when=when))
    problem += " An undo in etcd deletes only a part of an application."
    return Refusal(problem=problem, fix=tuple(fix_options))


def _kubectl_option(objects: Sequence[CreatedObject]) -> FixOption:
    names = sorted(one.parts.name for one in objects if one.parts.kind == kubernetes.NAMESPACES)
    text = "delete the objects with 'kubectl delete'"
    if names:
        command = shlex.join(["kubectl", "delete", "namespace", *map(printable_key, names)])
        text = with_commands(WITH_KUBECTL, command)
    return fix_option(
        ByHand(task="delete_objects", text=text),
        note="With a claim, Kubernetes deletes its volume and the data, unless the reclaim policy "
        "is Retain: see 'kubectl get pv' first.",
    )
