"""Tracks the cross-certificates of `client_for_both` across CA rotations.

The other cluster's CA has signed this cluster's CA, and a signature cannot be revoked. Old client
keys of this cluster therefore work on the other one until it rotates its CA too.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass
from datetime import UTC, datetime

import pulumi

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.authorities import Rotation, RotationPhases
from etcd_cluster.state.recorded import STASH, of_type


@dataclass(frozen=True, kw_only=True, order=True)
class CrossSignature:
    """A cross-certificate of a client CA. It is part of the client's files."""

    generation: int  # the CA generation of this cluster
    signer: int  # the generation of the other cluster
    expires: str


def purpose(client: str, other: str) -> str:
    """Return the resource name suffix of the cross-certificate for `client` on cluster `other`."""
    return f"{client}-for-{other}"


def _recorded_names(state: RecordedState, other: str) -> Iterator[tuple[re.Match[str], str]]:
    """Yield the parsed name and PEM of each cross-certificate signed by the cluster `other`."""
    ending = purpose("(?P<client>.+)", re.escape(other))
    pattern = rf"(?P<cluster>.+)-client-authority-g(?P<generation>\d+)-{ending}"
    for certificate in of_type(state.resources, recorded_keys.CERTIFICATE):
        if name := re.fullmatch(pattern, certificate.name):
            yield name, certificate.outputs["certPem"]


def has_cross_signed(state: RecordedState) -> bool:
    """Return whether this cluster's CA has cross-signed the client CA of another cluster."""
    return any(_recorded_names(state, state.cluster))


def recorded_signatures(state: RecordedState, client: str, other: str) -> list[CrossSignature]:
    """Return the current and old cross-certificates that let `client` use the cluster `other`."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    noted = state.recorded(STASH, f"-{purpose(client, other)}").outputs.get("input") or ()
    signatures = {
        CrossSignature(
            generation=int(one["generation"]), signer=int(one["signer"]), expires=one["expires"]
        )
        for one in noted
    }
    for name, text in _recorded_names(state, other):
        if (name["cluster"], name["client"]) == (state.cluster, client):
            certificate = x509.load_pem_x509_certificate(text.encode())
            [issuer] = certificate.issuer.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
            signature = CrossSignature(
                generation=int(name["generation"]),
                signer=int(str(issuer.value).rpartition(" g")[2]),
                expires=certificate.not_valid_after_utc.isoformat(),
            )
            signatures.add(signature)
    return sorted(signatures)


def previous_signatures(
    signatures: Iterable[CrossSignature], own: Rotation, other: RotationPhases
) -> list[CrossSignature]:
    """Return the superseded cross-certificates that the other cluster may still accept.

    A cross-certificate is this cluster's client CA, signed by the other cluster's CA. `own` and
    `other` are the CA rotation states of the two clusters. A signer counts as trusted if the other
    cluster trusts it before or after this run, because the run may fail.
    """
    current = own.trust("client").signs, other.now.trust("client").signs
    trusted = {*other.completed.trust("client").trusted, *other.now.trust("client").trusted}
    return [
        one
        for one in signatures
        if (one.generation, one.signer) != current and one.signer in trusted
        if datetime.fromisoformat(one.expires) > datetime.now(UTC)
    ]


def note_signatures(
    name: str, previous: list[CrossSignature], opts: pulumi.ResourceOptions
) -> None:
    """Record superseded cross-certificates in a Stash, because Pulumi deletes their resources."""
    if previous:
        pulumi.Stash(name, input=[asdict(one) for one in previous], opts=opts)


def previous_keys_warning(
    previous: Iterable[CrossSignature], names: tuple[str, str], own: Rotation, other: Rotation
) -> str:
    """Return a warning if this cluster's old client keys still work on the other cluster, or ""."""
    still_open = [
        one
        for one in previous
        if one.generation not in own.trust("client").trusted
        if one.signer in other.trust("client").trusted
    ]
    if not still_open:
        return ""
    own_name, other_name = names
    end = max(one.expires for one in still_open)[:10]
    generation = max(one.signer for one in still_open) + 1
    is_too_early = other.phase != "done" and generation > other.generation
    first = f"finish the rotation of {other_name}. Then " if is_too_early else ""
    return (
        f"client_for_both: the previous private keys of {own_name} still give access to "
        f"{other_name}, at most until {end}.\n"
        f"To end this, {first}set certificates.authority.generation of "
        f"{other_name} to {generation}, and run {quoted_pulumi('up')} for each phase. "
        f"If a key was stolen, also write `revoke_former: now` there ({outputs.ROTATION_PAGE})"
    )
