"""The certificate authorities (CAs) that sign the certificates of members and clients."""

from functools import cached_property

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.engine.saved_plans import unknown_in_preview
from etcd_cluster.components.pki.certificates import (
    HOURS_PER_DAY,
    KeyPair,
    key_name,
    key_pair,
    private_key,
)
from etcd_cluster.components.pki.company_chain import UNSIGNED, CompanyChain
from etcd_cluster.config.certificates import LeafLifetime
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import Plane

ORGANIZATION = "etcd-cluster"
USES = ("cert_signing", "crl_signing", "digital_signature")


def authority_name(cluster: str, plane: Plane, generation: int) -> str:
    """Return the common name of a CA. It must be unique, because issuers are looked up by name."""
    return f"{cluster} etcd {plane} g{generation}"


def authority_suffix(plane: Plane, generation: int) -> str:
    """Return the part of a CA's resource name that follows the cluster name."""
    return f"-{plane}-authority-g{generation}"


class Authority(Component):
    """A CA of the cluster. Its private key exists only in the stack's encrypted state."""

    issuer: KeyPair

    def __init__(
        self,
        spec: ClusterSpec,
        plane: Plane,
        generation: int,
        chain: CompanyChain | None,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        """Create the CA, which is self-signed unless `chain` comes from the user's company CA."""
        self._name = spec.name + authority_suffix(plane, generation)
        super().__init__("etcd:pki:Authority", self._name, opts)
        self.chain = chain
        self._common_name = authority_name(spec.name, plane, generation)
        self._key = private_key(key_name(self._name), self.child())
        if chain:
            self.issuer = self._signed_pair(chain)
        else:
            days = spec.certificates.authority.validity_days
            self.issuer = key_pair(self._key, self._self_signed_certificate(days))
        issuers = {"issuers": list(chain.issuers)} if chain and chain.issuers else {}
        self.record({"certificate": self.issuer.certificate, **issuers})

    @property
    def may_cross_sign(self) -> bool:
        """Whether this CA's path length constraint lets it sign another CA."""
        return self.chain is None or self.chain.own_levels > 0

    def _signed_pair(self, chain: CompanyChain) -> KeyPair:
        certificate = self.request.apply(lambda _: chain.certificate)
        if chain == UNSIGNED:
            certificate = certificate.apply(unknown_in_preview)
        not_after = certificate.apply(lambda _: chain.not_after)
        return KeyPair(certificate=certificate, key=self._key.private_key_pem, not_after=not_after)

    def _self_signed_certificate(self, validity_days: int) -> tls.SelfSignedCert:
        return tls.SelfSignedCert(
            f"{self._name}-certificate",
            private_key_pem=self._key.private_key_pem,
            subject=tls.SelfSignedCertSubjectArgs(
                common_name=self._common_name, organization=ORGANIZATION
            ),
            is_ca_certificate=True,
            validity_period_hours=validity_days * HOURS_PER_DAY,
            allowed_uses=list(USES),
            opts=self.child(),
        )

    @cached_property
    def request(self) -> pulumi.Output[str]:
        """A certificate signing request with this CA's subject and private key."""
        return tls.CertRequest(
            f"{self._name}-request",
            private_key_pem=self._key.private_key_pem,
            subject=tls.CertRequestSubjectArgs(
                common_name=self._common_name, organization=ORGANIZATION
            ),
            opts=self.child(),
        ).cert_request_pem

    def cross_certificate(
        self, signer: KeyPair, lifetime: LeafLifetime, purpose: str = "chain"
    ) -> pulumi.Output[str]:
        """Create a second certificate for this CA, signed by `signer`, and return it as PEM."""
        return tls.LocallySignedCert(
            f"{self._name}-{purpose}",
            cert_request_pem=self.request,
            ca_cert_pem=signer.certificate,
            ca_private_key_pem=signer.key,
            is_ca_certificate=True,
            validity_period_hours=lifetime.validity_days * HOURS_PER_DAY,
            early_renewal_hours=lifetime.renew_days * HOURS_PER_DAY,
            allowed_uses=list(USES),
            opts=self.child(),
        ).cert_pem
