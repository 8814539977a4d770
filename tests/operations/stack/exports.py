"""Builds the output of `pulumi stack export`, and the desired states in it."""

import json

from etcd_cluster.operations.state.desired import Desired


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
    members = [w.model_copy(update={"host": w.host.model_copy(update={"user": user})}) for w in wanted.members]
    return wanted.model_copy(update={"members": tuple(members)})


def only(wanted: Desired, *names: str) -> Desired:
    return wanted.model_copy(update={"members": tuple(wanted.target(name) for name in names)})
