"""The authorities that sign the certificates of members and clients."""

from functools import cached_property

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.component import Component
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
from etcd_cluster.operations.state.authorities import Plane

ORGANIZATION = "etcd-cluster"
USES = ("cert_signing", "crl_signing", "digital_signature")


def authority_name(cluster: str, plane: Plane, generation: int) -> str:
    """The common name of an authority. It is unique, because an issuer is found by its name."""
    return f"{cluster} etcd {plane} g{generation}"


def authority_suffix(plane: Plane, generation: int) -> str:
    """What follows the name of the cluster in the resource name of an authority."""
    return f"-{plane}-authority-g{generation}"


class Authority(Component):
    """An authority of the cluster; its key exists in the stack's encrypted state only."""

    issuer: KeyPair

    def __init__(
        self,
        spec: ClusterSpec,
        plane: Plane,
        generation: int,
        chain: CompanyChain | None,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        """Without a `chain` from a company, the authority signs its own certificate."""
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
        self.register_outputs({"certificate": self.issuer.certificate, **issuers})

    @property
    def may_cross_sign(self) -> bool:
        """Whether those who trust this authority accept another one below it."""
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
        """A request for another certificate of this authority, with the same subject and key."""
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
        """A second certificate of this authority, signed by another one."""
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
