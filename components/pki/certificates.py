"""Keys and the certificates of members and clients."""

from collections.abc import Sequence
from dataclasses import dataclass

import pulumi
import pulumi_tls as tls

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.engine import messages
from etcd_cluster.config.certificates import LeafLifetime

HOURS_PER_DAY = 24


@dataclass(frozen=True, kw_only=True)
class KeyPair:
    """A certificate and its key, both in PEM format, and the time when the certificate expires."""

    certificate: pulumi.Output[str]
    key: pulumi.Output[str]
    not_after: pulumi.Output[str]
    password: pulumi.Output[str] | None = None  # of a client of the gateway

    @property
    def files(self) -> dict[str, pulumi.Output[str]]:
        """The certificate, key and optional password, as in the `clients` output."""
        password = {} if self.password is None else {"password": self.password}
        return {"certificate": self.certificate, "key": self.key, **password}


def key_name(owner: str, generation: int = 1) -> str:
    """Return the resource name of a private key. Generation 1 has no suffix, for compatibility."""
    return f"{owner}-key" if generation == 1 else f"{owner}-key-g{generation}"


def private_key(name: str, opts: pulumi.ResourceOptions) -> tls.PrivateKey:
    """Create an ECDSA P-256 key. Go rejects P-224, which is the provider's default."""
    return tls.PrivateKey(name, algorithm="ECDSA", ecdsa_curve="P256", opts=opts)


def key_pair(
    key: tls.PrivateKey, certificate: tls.SelfSignedCert | tls.LocallySignedCert
) -> KeyPair:
    """Combine a key resource and a certificate resource into a KeyPair."""
    return KeyPair(
        certificate=certificate.cert_pem,
        key=key.private_key_pem,
        not_after=certificate.validity_end_time,
    )


def bundle(certificates: Sequence[str | None]) -> str:
    """Concatenate PEM certificates, skipping None. Raise RunError if none is left.

    A single certificate is returned unchanged, because a different text would restart every member.
    With --target, Pulumi can skip a new certificate, which is then None and is omitted here. Pulumi
    also refuses the changes that need it.
    """
    existing = [certificate for certificate in certificates if certificate is not None]
    if not existing:
        raise messages.run_error(
            "the new certificate authorities do not exist yet, and this run does not create them. "
            f"Run {quoted_pulumi('up')} without --target first, "
            "or restore the previous certificates.authority.generation"
        )
    if len(existing) == 1:
        return existing[0]
    # CRITICAL: without a line break between two certificates, etcd starts, reports nothing, and
    # refuses every client.
    return "".join(f"{certificate.strip()}\n" for certificate in existing)


@dataclass(frozen=True, kw_only=True)
class Issuer:
    """The signing CA, and the PEM bundle of all trusted CAs."""

    signs: KeyPair
    generation: int  # of the signing CA
    has_signed: bool  # this generation has signed the certificates of the last completed phase too
    trusted: pulumi.Output[str]  # by members
    # The certificates that link this CA to the previous one and to a company's root CA.
    chain: Sequence[pulumi.Input[str]] = ()


@dataclass(frozen=True, kw_only=True)
class Issuers:
    """Separate CAs for peers and clients, so that clients cannot connect to the peer port."""

    peer: Issuer
    client: Issuer


CLIENT_ONLY = ("client_auth",)
SERVER_AND_CLIENT = ("client_auth", "server_auth")


@dataclass(frozen=True, kw_only=True)
class CertificateHolder:
    """The subject, alternative names and key usages of a certificate.

    Names and addresses are sorted later, because the provider compares them in order.
    """

    common_name: str | None
    organization: str | None = None
    uses: Sequence[str]
    names: Sequence[str] = ()
    addresses: Sequence[pulumi.Input[str]] = ()


def client_holder(name: str, *, uses_gateway: bool) -> CertificateHolder:
    """Return a client certificate's subject, with `name` as its common name.

    With `uses_gateway`, `name` is the organization instead: if authentication is on, etcd's gRPC
    gateway rejects certificates that have a common name.
    """
    if uses_gateway:
        return CertificateHolder(common_name=None, organization=name, uses=CLIENT_ONLY)
    return CertificateHolder(common_name=name, uses=CLIENT_ONLY)


class Leaf(Component):
    """A private key and a certificate signed by a CA. A CA rotation also replaces the key."""

    pair: KeyPair

    def __init__(
        self,
        name: str,
        holder: CertificateHolder,
        *,
        issuer: Issuer,
        lifetime: LeafLifetime,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:pki:Leaf", name, opts)
        # CRITICAL: only a new resource name guarantees a new key. Pulumi ignores a trigger that it
        # has not recorded before, and version 0.1.0 recorded none. Version 0.2.0 used the first
        # name for the keys of all generations.
        keeps_key = issuer.has_signed and issuer.generation > 1
        aliases = [pulumi.Alias(name=key_name(name))] if keeps_key else None
        options = self.child(aliases=aliases, replacement_trigger=issuer.generation)
        key = private_key(key_name(name, issuer.generation), options)
        request = tls.CertRequest(
            f"{name}-request",
            private_key_pem=key.private_key_pem,
            subject=tls.CertRequestSubjectArgs(
                common_name=holder.common_name, organization=holder.organization
            ),
            dns_names=sorted(set(holder.names)),
            ip_addresses=pulumi.Output.all(*holder.addresses).apply(lambda all_: sorted(set(all_))),
            opts=self.child(),
        )
        certificate = tls.LocallySignedCert(
            f"{name}-certificate",
            cert_request_pem=request.cert_request_pem,
            ca_cert_pem=issuer.signs.certificate,
            ca_private_key_pem=issuer.signs.key,
            validity_period_hours=lifetime.validity_days * HOURS_PER_DAY,
            early_renewal_hours=lifetime.renew_days * HOURS_PER_DAY,
            allowed_uses=["digital_signature", *sorted(holder.uses)],
            set_subject_key_id=True,
            opts=self.child(),
        )
        self.pair = key_pair(key, certificate)
        self.register_outputs({})
