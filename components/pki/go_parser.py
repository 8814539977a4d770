"""Finds what Go's crypto/x509 cannot parse in a certificate that Python can. Pure. Slow to import.

All supported etcd releases require Go 1.25 or later. A Go client aborts the handshake if the server
sends such a certificate, and etcd and etcdctl refuse a CA file that contains one.
"""

import re
from collections.abc import Iterator

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

CURVES = {"secp224r1", "secp256r1", "secp384r1", "secp521r1"}
NEVER_CRITICAL = (
    x509.AuthorityInformationAccess,
    x509.AuthorityKeyIdentifier,
    x509.SubjectKeyIdentifier,
)
LABEL = r"[!-\-/-?A-~]+"  # visible ASCII characters, except . and @
DOMAIN = rf"(\.?{LABEL}(\.{LABEL})*)?"
CONSTRAINTS: dict[type, str] = {
    x509.DNSName: DOMAIN,
    x509.RFC822Name: rf"([ -~]+@)?{DOMAIN}",
    x509.UniformResourceIdentifier: rf"(?!(\d+\.){{3}}\d+$){DOMAIN}",
}
ALTERNATIVE_NAMES: dict[type, str] = {
    x509.DNSName: "[ -~]*",
    x509.RFC822Name: "[ -~]*",
    x509.UniformResourceIdentifier: r"(?!\w+://[^/]*( |\.(/|$)))[ -~]*",
}


def unparsable_parts(certificate: x509.Certificate) -> Iterator[str]:
    """Yield a description of each part of the certificate that Go cannot parse."""
    if certificate.serial_number < 0:
        yield "a negative serial number"
    key = certificate.public_key()
    if isinstance(key, EllipticCurvePublicKey):
        usual_form = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        if key.curve.name not in CURVES:
            yield f"a key on the curve {key.curve.name}"
        elif usual_form not in certificate.tbs_certificate_bytes:
            yield "a key with explicit curve parameters or a compressed point"
    for value in (attribute.value for attribute in certificate.subject if attribute.value):
        if (
            isinstance(value, bytes)
            or value.encode("utf-32-be") in certificate.subject.public_bytes()
        ):
            yield "a BIT STRING or UniversalString in its subject"
    yield from _unparsable_extensions(certificate.extensions)


def _unparsable_extensions(extensions: x509.Extensions) -> Iterator[str]:
    for extension in extensions:
        match value := extension.value:
            case x509.NameConstraints():
                subtrees = [*(value.permitted_subtrees or ()), *(value.excluded_subtrees or ())]
                yield from _malformed("name constraint", subtrees, CONSTRAINTS)
            case x509.SubjectAlternativeName():
                yield from _malformed("alternative name", list(value), ALTERNATIVE_NAMES)
            case x509.CertificatePolicies():
                if len({policy.policy_identifier for policy in value}) < len(value):
                    yield "the same certificate policy twice"
            case x509.CRLDistributionPoints() if any(point.relative_name for point in value):
                yield "a CRL distribution point with a relative name"
            case _ if extension.critical and isinstance(value, NEVER_CRITICAL):
                yield f"the extension {type(value).__name__} marked as critical"


def _malformed(title: str, names: list[x509.GeneralName], forms: dict[type, str]) -> Iterator[str]:
    for name in names:
        if type(name) in forms and not re.fullmatch(forms[type(name)], name.value):
            yield f"the {title} {name.value!r}"
