"""The authorities and the client certificates of a cluster."""

from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import pulumi

from etcd_cluster.components import outputs
from etcd_cluster.components.component import Component
from etcd_cluster.components.pki import company, kept_keys
from etcd_cluster.components.pki.authority import Authority, authority_name
from etcd_cluster.components.pki.certificates import (
    CLIENT_ONLY,
    CertificateHolder,
    Issuer,
    Issuers,
    KeyPair,
    Leaf,
    bundle,
)
from etcd_cluster.config.certificates import Certificates
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.state.authorities import PLANES, Plane, Rotation, RotationPhases


class Pki(Component):
    """A peer and a client authority, two of each during a rotation, and one key pair for each named client."""

    rotation: Rotation
    issuers: Issuers
    clients: dict[str, KeyPair]
    not_after: dict[
        str, pulumi.Output[str]
    ]  # of authorities and clients; during a rotation also its `phase`

    def __init__(
        self,
        spec: ClusterSpec,
        phases: RotationPhases,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:pki:Pki", f"{spec.name}-pki", opts)
        rotation = self.rotation = phases.now
        self._spec = spec
        self._completed = phases.completed
        kept = kept_keys.warn_of_kept_keys(spec.name, rotation)
        authorities = {
            plane: {n: self._authority(plane, n) for n in rotation.generations} for plane in PLANES
        }
        self.issuers = Issuers(
            **{plane: self._issuer(plane, authorities[plane]) for plane in PLANES}
        )
        self.clients = {
            client: Leaf(
                f"{spec.name}-client-{client}",
                CertificateHolder(common_name=client, uses=CLIENT_ONLY),
                issuer=self.issuers.client,
                lifetime=spec.certificates.leaf,
                opts=self.child(),
            ).pair
            for client in spec.certificates.client_names
        }
        self.not_after = {
            f"client-{client}": pair.not_after for client, pair in self.clients.items()
        }
        for plane in PLANES:
            signs = rotation.trust(plane).signs
            for generation, authority in authorities[plane].items():
                suffix = "" if generation == signs else f"-g{generation}"
                self.not_after[f"{plane}-authority{suffix}"] = authority.issuer.not_after
        if rotation.phase != "done":
            self.not_after["phase"] = pulumi.Output.from_input(str(rotation))
        self._request_certificates()
        # This is in the state before any member changes, so the next run knows what an interrupted one has begun.
        begun = {} if rotation.phase == "done" else {"renewal": rotation.model_dump(mode="json")}
        self.register_outputs(begun | ({kept_keys.OUTPUT: kept} if kept else {}))

    def _request_certificates(self) -> None:
        """Before a rotation begins, a company's authority signs the certificates of the next generation."""
        authority = self._spec.certificates.authority
        if authority.company_folder and authority.generation > self.rotation.generation:
            for plane in PLANES:
                requesting = self._authority(plane, authority.generation, company.no_signature)
                write = partial(
                    company.write_request, authority.company_folder, plane, authority.generation
                )
                _: pulumi.Output[None] = requesting.request.apply(write)

    def control_plane(self, spec: ClusterSpec, files: Path) -> pulumi.Output[dict[str, str]]:
        """What control plane nodes have from this cluster, with these files of their client."""
        trusted = self.rotation.trust("client").trusted
        return self.clients[spec.kubernetes_client].not_after.apply(
            lambda end: outputs.control_plane(spec.etcd_members, files, end, trusted)
        )

    def _authority(
        self, plane: Plane, generation: int, signed: company.Signature | None = None
    ) -> Authority:
        name, authority = self._spec.name, self._spec.certificates.authority
        return Authority(
            f"{name}-{plane}-authority-g{generation}",
            common_name=authority_name(name, plane, generation),
            validity_days=authority.validity_days,
            signed=signed or company.signature(authority.company_folder, plane, generation),
            opts=self.child(),
        )

    def _issuer(self, plane: Plane, authorities: dict[int, Authority]) -> Issuer:
        trust, certificates = self.rotation.trust(plane), self._spec.certificates
        signs = authorities[trust.signs]
        successor = self.rotation.generation + (self.rotation.phase == "done")
        _warn_when_due(plane, signs.issuer.not_after, successor, certificates)
        trusted = [authorities[generation].issuer.certificate for generation in trust.trusted]
        former = [
            one
            for generation, one in authorities.items()
            if generation in trust.trusted and one is not signs
        ]
        chained = plane == "client" and trust.signs == self.rotation.generation and former
        return Issuer(
            signs=signs.issuer,
            generation=trust.signs,
            has_signed=self._completed.trust(plane).signs == trust.signs,
            trusted=pulumi.Output.all(*trusted).apply(bundle),
            chain=signs.signed_by(former[0].issuer, certificates.leaf) if chained else None,
        )


def _warn_when_due(
    plane: Plane, not_after: pulumi.Output[str], successor: int, certificates: Certificates
) -> None:
    """Warns on every run: the cluster fails when an authority expires, and no authority is renewed automatically."""

    def warn(end: str | None) -> None:
        if end is None:
            return  # with --target, Pulumi can leave out a new authority
        left = datetime.fromisoformat(end) - datetime.now(UTC)
        if left < certificates.authority.renew:
            pulumi.log.warn(
                expiry_warning(plane, end, successor, outlived=left < certificates.leaf.validity)
            )

    _: pulumi.Output[None] = not_after.apply(warn)


def expiry_warning(plane: Plane, end: str, successor: int, *, outlived: bool) -> str:
    """The warning before an authority expires. `outlived`: certificates that it signs now would expire after it."""
    leaves = (
        "Certificates that it signs from now on also end on this date, whatever date they have. "
        if outlived
        else ""
    )
    return (
        f"the {plane} authority expires on {end}, and members and clients accept no other authority. {leaves}"
        "Before this date, replace both authorities while the cluster runs: set certificates.authority.generation to "
        f"{successor}, then run 'pulumi up' ({outputs.ROTATION_PAGE})"
    )
