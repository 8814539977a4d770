"""Warns of keys that version 0.2.0 should have replaced, and kept.

It did so if `revoke_former` was its first run on a stack of version 0.1.0. New keys do not repair this, because the
certificates for the former keys stay valid for as long as members trust the authority that signed them.
"""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any

import pulumi

from etcd_cluster.components import outputs, stack_state
from etcd_cluster.components.pki import recorded
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.pki.certificates import key_name
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.authorities import Rotation

OUTPUT = (
    "kept_keys"  # of the component Pki: the keys themselves may be replaced or renamed in this run
)
SAME_RUN = timedelta(
    minutes=1
)  # Pulumi creates an authority and the keys of the same run in any order


def warn_of_kept_keys(cluster: str, rotation: Rotation) -> dict[str, list[str]]:
    """Prints the warning. Returns the owners of such keys, by the trusted generation that has signed them."""
    generations = [generation for generation in rotation.trust("client").trusted if generation > 1]
    if not generations:
        return {}
    resources = stack_state.recorded_resources()
    pki = next(iter(recorded.outputs_by_urn(resources, recorded.PKI).values()), {})
    known = pki.get(OUTPUT) or {}
    kept = {}
    for generation in generations:
        if owners := known.get(str(generation)) or _kept_owners(cluster, generation, resources):
            pulumi.log.warn(kept_keys_warning(owners, generation, rotation))
            kept[str(generation)] = list(owners)
    return kept


def _kept_owners(cluster: str, generation: int, resources: recorded.Resources) -> list[str]:
    keys = keys_to_check(resources, authority_name(cluster, "client", generation))
    if not keys:
        return []
    try:
        exported = export.export_stack(stack_state.own_name(), secrets=False)
    except OperationError as error:
        pulumi.log.warn(
            f"it was not checked whether generation {generation} has replaced all keys: {error}"
        )
        return []
    older = older_keys(keys, key_name(f"{cluster}-client-authority-g{generation}"), exported)
    return sorted(
        urn.rpartition("::")[2].removeprefix(f"{cluster}-").removesuffix("-key") for urn in older
    )


def keys_to_check(resources: recorded.Resources, authority: str) -> list[str]:
    """The URNs of the keys that have a certificate of this authority, and no generation in their names."""
    keys = recorded.outputs_by_urn(resources, recorded.KEY)
    unnamed = {
        urn: key for urn, key in keys.items() if "etcd:pki:Leaf$" in urn and urn.endswith("-key")
    }
    if not unnamed:
        return []
    from cryptography.hazmat.primitives.serialization import load_pem_public_key  # noqa: PLC0415  slow to import

    signed = [
        certificate.public_key()
        for certificate in recorded.certificates_signed_by(resources, authority)
    ]
    return [
        urn
        for urn, key in unnamed.items()
        if load_pem_public_key(key["publicKeyPem"].encode()) in signed
    ]


def older_keys(keys: Iterable[str], authority_key: str, exported: Mapping[str, Any]) -> list[str]:
    """Those of the keys that an earlier run has created than the key of the authority, which has this name."""
    resources = [one for one in exported["deployment"]["resources"] if not one.get("delete")]
    created = {
        one["urn"]: datetime.fromisoformat(one["created"])
        for one in resources
        if one.get("created")
    }
    authority = next(
        (time for urn, time in created.items() if urn.endswith(f"::{authority_key}")), None
    )
    if authority is None:
        return []
    return [urn for urn in keys if urn in created and created[urn] < authority - SAME_RUN]


def kept_keys_warning(owners: Sequence[str], generation: int, rotation: Rotation) -> str:
    """The warning in each run, until members do not trust this generation any more."""
    finish = "Run 'pulumi up' until this renewal is done"
    replace = f"certificates.authority.generation to {generation + 1}, with revoke_former: now, and run 'pulumi up'"
    if rotation.generation > generation:
        fix = f"{finish}. With revoke_former: now, the next run ends this"
    elif rotation.phase == "done":
        fix = f"Set {replace}"
    else:
        fix = f"{finish}. Then set {replace}"
    return (
        f"an earlier version of this program gave these keys certificates of generation {generation}, instead of "
        f"replacing them: {', '.join(owners)}. If one of them was stolen, it still opens etcd. {fix} "
        f"({outputs.ROTATION_PAGE})"
    )
