"""Reads the certificates of a former etcd. Pure, and slow to import."""

from datetime import datetime

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from etcd_cluster.operations.state.adoption.former_etcd import FormerCertificate

FOR_CLIENTS = {ExtendedKeyUsageOID.CLIENT_AUTH, ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE}


def parse_certificate(
    files: tuple[str, str, str], chain_text: str, authorities_text: str
) -> FormerCertificate | None:
    """Parse the certificate of one port. Return None if either text contains no certificate.

    `files` holds the paths of the certificate, its private key and the trusted CAs.
    """
    try:
        chain = x509.load_pem_x509_certificates(chain_text.encode())
        authorities = x509.load_pem_x509_certificates(authorities_text.encode())
    except ValueError:
        return None
    path, key_path, authorities_path = files
    return FormerCertificate(
        path=path,
        key_path=key_path,
        authorities_path=authorities_path,
        authorities=tuple(one.public_bytes(Encoding.PEM).decode() for one in authorities),
        expires=min(one.not_valid_after_utc for one in chain),
        authority_expires=_authority_expiry(chain, authorities),
        addresses=_alternative_names(chain[0], x509.IPAddress),
        names=_alternative_names(chain[0], x509.DNSName),
        is_for_clients=_is_for_clients(chain[0]),
        is_rsa=isinstance(chain[0].public_key(), RSAPublicKey),
        common_name=common_name(chain[0]),
    )


def common_name(certificate: x509.Certificate) -> str:
    """Return the common name, which etcd uses as the user name, or "" if there is none."""
    names = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return str(names[-1].value) if names else ""


def _authority_expiry(
    chain: list[x509.Certificate], authorities: list[x509.Certificate]
) -> datetime | None:
    """Return the latest expiry of the `authorities` that issued `chain`, or None if none did."""
    issuers = {one.issuer for one in chain}
    ends = [one.not_valid_after_utc for one in authorities if one.subject in issuers]
    return max(ends, default=None)


def _alternative_names(
    certificate: x509.Certificate, kind: type[x509.GeneralName]
) -> tuple[str, ...]:
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
    except x509.ExtensionNotFound:
        return ()
    return tuple(str(name.value).lower() for name in names.value if isinstance(name, kind))


def _is_for_clients(certificate: x509.Certificate) -> bool:
    try:
        uses = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage)
    except x509.ExtensionNotFound:
        return True
    return not FOR_CLIENTS.isdisjoint(uses.value)
