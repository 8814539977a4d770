"""Builds the output of `pulumi stack export`, and the desired states in it."""

import json

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import Desired


def exported(newest: Desired | None, *identities: str) -> dict[str, object]:
    """The output of `pulumi stack export` with these machines, and with a rollout that has this desired state."""
    machines: list[dict[str, object]] = [{"urn": f"urn:pulumi:s::p::domain::{one}", "id": one} for one in identities]
    rollout = {
        "type": "command:local:Command",
        "urn": "urn:pulumi:s::etcd-cluster::etcd:cluster:Cluster$command:local:Command::c-rollout",
        "inputs": {"stdin": newest.model_dump_json() if newest else ""},
        "outputs": {"stdout": json.dumps({"cluster_id": "c1"})},
    }
    return {"deployment": {"resources": [*machines, *([rollout] if newest else [])]}}


def through(wanted: Desired, user: str) -> Desired:
    """The same with another SSH user for all hosts."""
    members = [copy_with(w, host=copy_with(w.host, user=user)) for w in wanted.members]
    return copy_with(wanted, members=tuple(members))


def only(wanted: Desired, *names: str) -> Desired:
    return copy_with(wanted, members=tuple(wanted.target(name) for name in names))
