"""Reads keys and certificates in the state of the stack, also those of a run that failed."""

from typing import TYPE_CHECKING

from etcd_cluster.state.recorded import Resources, of_type

if TYPE_CHECKING:
    from cryptography import x509

KEY = "tls:index/privateKey:PrivateKey"
CERTIFICATE = "tls:index/locallySignedCert:LocallySignedCert"
SELF_SIGNED = "tls:index/selfSignedCert:SelfSignedCert"
REQUEST = "tls:index/certRequest:CertRequest"
PKI = "etcd:pki:Pki"


def certificates_signed_by(resources: Resources, authority: str) -> list[x509.Certificate]:
    """Return the recorded certificates that the CA with this common name has signed."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    signed = []
    for resource in of_type(resources, CERTIFICATE):
        certificate = x509.load_pem_x509_certificate(resource.outputs["certPem"].encode())
        if authority in {name.value for name in certificate.issuer}:
            signed.append(certificate)
    return signed
