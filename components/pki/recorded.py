"""Reads keys and certificates in the state of the stack, also those of a run that failed."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from cryptography import x509

KEY = "tls:index/privateKey:PrivateKey"
CERTIFICATE = "tls:index/locallySignedCert:LocallySignedCert"
REQUEST = "tls:index/certRequest:CertRequest"
AUTHORITY = "etcd:pki:Authority"
PKI = "etcd:pki:Pki"

Resources = Mapping[str, Any]  # the result of `stack_state.recorded_resources`


def outputs_by_urn(resources: Resources, kind: str) -> dict[str, dict[str, Any]]:
    """The outputs of all resources of this type."""
    return {
        urn: resource["outputs"] for urn, resource in resources.items() if resource["type"] == kind
    }


def certificates_signed_by(resources: Resources, authority: str) -> "list[x509.Certificate]":
    """The certificates that the authority with this common name has signed."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    signed = []
    for outputs in outputs_by_urn(resources, CERTIFICATE).values():
        certificate = x509.load_pem_x509_certificate(outputs["certPem"].encode())
        if authority in {name.value for name in certificate.issuer}:
            signed.append(certificate)
    return signed
