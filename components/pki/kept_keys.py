"""Warns about private keys that version 0.2.0 kept when it should have replaced them.

This happened if its first run on a 0.1.0 stack used `revoke_former`. New keys do not fix it: the
certificates for the old keys stay valid as long as members trust the CA that signed them.
"""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from etcd_cluster.advice.actions import REVOKE_FORMER, UP, generation_action
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.engine import messages, stack_state
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.pki.certificates import key_name
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.stack import export
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import Resources, of_type

# An output of the component Pki: the keys themselves may be replaced or renamed in this run.
OUTPUT = "kept_keys"
# Pulumi creates a CA and the keys of the same run in any order.
SAME_RUN = timedelta(minutes=1)


def warn_of_kept_keys(state: RecordedState, rotation: Rotation) -> dict[str, list[str]]:
    """Warn about private keys that a CA rotation kept. Return their owners by CA generation."""
    generations = [generation for generation in rotation.trust("client").trusted if generation > 1]
    if not generations:
        return {}
    noted_owners = state.recorded(recorded_keys.PKI, "-pki").outputs.get(OUTPUT) or {}
    kept = {}
    for generation in generations:
        owners = noted_owners.get(str(generation)) or _kept_owners(state, generation)
        if owners:
            messages.warn(kept_keys_warning(owners, generation, rotation))
            kept[str(generation)] = list(owners)
    return kept


def _kept_owners(state: RecordedState, generation: int) -> list[str]:
    cluster = state.cluster
    keys = keys_to_check(state.resources, authority_name(cluster, "client", generation))
    if not keys:
        return []
    try:
        exported = export.read_resources(stack_state.own_name(), secrets=False)
    except OperationError as error:
        messages.warn(
            f"it was not checked whether generation {generation} has replaced all keys: {error}"
        )
        return []
    authority_key = key_name(f"{cluster}-client-authority-g{generation}")
    names = [key.name for key in older_keys(keys, authority_key, exported)]
    return sorted(name.removeprefix(f"{cluster}-").removesuffix("-key") for name in names)


def keys_to_check(resources: Resources, authority: str) -> list[str]:
    """Return the URNs of first-generation private keys with a certificate from the CA `authority`.

    A CA rotation replaces each key with one whose name ends in `-gN`. A key without that suffix may
    therefore be older than the CA, which `older_keys` checks.
    """
    public_keys = {
        key.urn: key.outputs["publicKeyPem"]
        for key in of_type(resources, recorded_keys.KEY)
        if "etcd:pki:Leaf$" in key.urn and key.name.endswith("-key")
    }
    if not public_keys:
        return []
    # Slow to import.
    from cryptography.hazmat.primitives.serialization import load_pem_public_key  # noqa: PLC0415

    certificates = recorded_keys.certificates_signed_by(resources, authority)
    signed = [certificate.public_key() for certificate in certificates]
    return [urn for urn, pem in public_keys.items() if load_pem_public_key(pem.encode()) in signed]


def older_keys(urns: Collection[str], authority_key: str, exported: Resources) -> Resources:
    """Return the keys in `urns` that were created in an earlier run than `authority_key`."""
    keys = [resource for resource in exported if resource.created and not resource.delete]
    authority = next((key for key in keys if key.name == authority_key), None)
    if authority is None:
        return []
    start_of_run = datetime.fromisoformat(authority.created) - SAME_RUN
    return [
        key
        for key in keys
        if key.urn in urns and datetime.fromisoformat(key.created) < start_of_run
    ]


def kept_keys_warning(owners: Sequence[str], generation: int, rotation: Rotation) -> str:
    """Return the warning that a CA rotation did not replace the private keys of `owners`.

    Every run prints it until the members stop trusting the CAs of `generation`.
    """
    finish = f"Run {quoted_pulumi('up')} until this rotation is done"
    when = "" if rotation.phase == "done" else "the current rotation is done"
    fix = str(fix_option(generation_action(generation + 1), REVOKE_FORMER, UP, when=when))
    if rotation.generation > generation:
        fix = f"{finish}. With revoke_former: now, the next run ends this."
    return (
        "an earlier version of this program gave these keys certificates of generation "
        f"{generation}, instead of replacing them: {', '.join(owners)}. "
        f"If one of them was stolen, it still gives access to etcd.\n"
        f"{fix}\nFor details, see {outputs.ROTATION_PAGE}."
    )
