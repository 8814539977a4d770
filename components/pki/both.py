"""What a client of two clusters means for the rotation of their authorities.

The authority of the other cluster has signed that of the own one, and nothing revokes a signature.
So the previous keys of the own cluster open the other one until that replaces its authority too.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass
from datetime import UTC, datetime

import pulumi

from etcd_cluster.components import texts as outputs
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.operations.stack.recorded import STASH, of_type
from etcd_cluster.operations.state.authorities import Rotation, RotationPhases


@dataclass(frozen=True, kw_only=True, order=True)
class CrossSignature:
    """A second certificate of a client authority. Whoever has the client's files has it."""

    generation: int  # of the own cluster
    signer: int  # the generation of the other cluster
    expires: str


def purpose(client: str, other: str) -> str:
    """Ends the name of the resource with this certificate."""
    return f"{client}-for-{other}"


def _recorded_names(memory: Memory, other: str) -> Iterator[tuple[re.Match[str], str]]:
    """The name and the text of each certificate that `other` has signed for another cluster."""
    ending = purpose("(?P<client>.+)", re.escape(other))
    pattern = rf"(?P<cluster>.+)-client-authority-g(?P<generation>\d+)-{ending}"
    for certificate in of_type(memory.resources, recorded_keys.CERTIFICATE):
        if name := re.fullmatch(pattern, certificate.name):
            yield name, certificate.outputs["certPem"]


def has_guests(memory: Memory) -> bool:
    """Whether a client of another cluster uses this one."""
    return any(_recorded_names(memory, memory.cluster))


def recorded_signatures(memory: Memory, client: str, other: str) -> list[CrossSignature]:
    """Those that the state has for this client, and the previous ones that a run has noted."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    noted = memory.recorded(STASH, f"-{purpose(client, other)}").outputs.get("input") or ()
    signatures = {
        CrossSignature(
            generation=int(one["generation"]), signer=int(one["signer"]), expires=one["expires"]
        )
        for one in noted
    }
    for name, text in _recorded_names(memory, other):
        if (name["cluster"], name["client"]) == (memory.cluster, client):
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
    """Those that this run does not hand out any more, and that are valid if it fails."""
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
    """Keeps them for later runs: Pulumi deletes their certificates."""
    if previous:
        pulumi.Stash(name, input=[asdict(one) for one in previous], opts=opts)


def previous_keys_warning(
    previous: Iterable[CrossSignature], names: tuple[str, str], own: Rotation, other: Rotation
) -> str:
    """The warning if keys that the own cluster refuses after this run still open the other one."""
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
        f"client_for_both: the previous keys of {own_name} still open {other_name}, "
        f"at most until {end}. To end this, {first}set certificates.authority.generation of "
        f"{other_name} to {generation}, and run 'pulumi up' for each phase. "
        f"If a key was stolen, also write `revoke_former: now` there ({outputs.ROTATION_PAGE})"
    )
