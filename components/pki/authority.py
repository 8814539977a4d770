"""The authorities that sign the certificates of members and clients."""

from functools import cached_property

import pulumi
import pulumi_tls as tls

from etcd_cluster.components.component import Component
from etcd_cluster.components.pki.certificates import (
    HOURS_PER_DAY,
    KeyPair,
    key_name,
    key_pair,
    private_key,
)
from etcd_cluster.components.pki.company import Signature, expiry
from etcd_cluster.config.certificates import LeafLifetime
from etcd_cluster.operations.state.authorities import Plane

ORGANIZATION = "etcd-cluster"
USES = ("cert_signing", "crl_signing", "digital_signature")


def authority_name(cluster: str, plane: Plane, generation: int) -> str:
    """The common name of an authority. It is unique, because an issuer is found by its name."""
    return f"{cluster} etcd {plane} g{generation}"


class Authority(Component):
    """An authority of the cluster; its key exists in the stack's encrypted state only."""

    issuer: KeyPair

    def __init__(
        self,
        name: str,
        *,
        common_name: str,
        validity_days: int,
        signed: Signature | None = None,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        """`signed` returns the certificate from a company's authority. None: self-signed."""
        super().__init__("etcd:pki:Authority", name, opts)
        self._name = name
        self._common_name = common_name
        self._key = private_key(key_name(name), self.child())
        if signed:
            text = self.request.apply(signed)
            self.issuer = KeyPair(
                certificate=text, key=self._key.private_key_pem, not_after=text.apply(expiry)
            )
        else:
            self.issuer = key_pair(self._key, self._self_signed_certificate(validity_days))
        self.register_outputs({"certificate": self.issuer.certificate})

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
