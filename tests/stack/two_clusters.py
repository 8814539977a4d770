"""Exports of a stack with the clusters main and events, whose members have the same names."""

import json
from typing import Any

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import COMMAND, COMPONENT, STASH
from tests.helpers.desired_states import desired

Resource = dict[str, Any]  # as `pulumi stack export` prints it

URN = "urn:pulumi:s::p::"
STACK = f"{URN}pulumi:pulumi:Stack::p-s"


def wanted(cluster: str, size: int = 3, *, by_name: bool = True) -> Desired:
    """The user of each login is the name of the cluster."""
    plain = desired(size)
    members = [copy_with(w, host=copy_with(w.host, user=cluster)) for w in plain.members]
    return copy_with(plain, cluster=cluster, by_name=by_name, members=tuple(members))


def _parts(state: Desired, parent: str, types: str, sentinel: str, modified: str) -> list[Resource]:
    name = state.cluster
    running = f"{URN}{types}etcd:cluster:Cluster::{name}"
    return [
        {"urn": f"{URN}{types}{STASH}::{sentinel}", "type": STASH, "parent": parent, "outputs": {"output": name}},
        {"urn": running, "type": "etcd:cluster:Cluster", "parent": parent},
        {
            "urn": f"{URN}{types}{COMMAND}{name}-rollout",
            "type": "command:local:Command",
            "parent": running,
            "modified": modified,
            "inputs": {"stdin": state.model_dump_json()},
            "outputs": {"stdout": json.dumps({"cluster_id": f"id-of-{name}"})},
        },
    ]


def component(state: Desired, modified: str = "1", resource_name: str = "", **last_run: Any) -> list[Resource]:
    """A cluster below its component. Without `last_run`, no run has ended."""
    resource_name = resource_name or state.cluster
    urn = f"{URN}{COMPONENT}::{resource_name}"
    outputs = {"name": state.cluster, **last_run} if last_run else {}
    sentinel = f"{resource_name}-sentinel" if state.by_name else "sentinel"
    own = {"urn": urn, "type": COMPONENT, "parent": STACK, "outputs": outputs}
    return [own, *_parts(state, urn, f"{COMPONENT}$", sentinel, modified)]


def released(state: Desired, modified: str = "1") -> list[Resource]:
    """A cluster directly below the stack."""
    return _parts(state, STACK, "", "sentinel", modified)


def stack(*clusters: list[Resource], **outputs: Any) -> dict[str, Any]:
    """The output of `pulumi stack export`."""
    root = {"urn": STACK, "type": "pulumi:pulumi:Stack", "outputs": outputs}
    return {"deployment": {"resources": [root, *(resource for parts in clusters for resource in parts)]}}
