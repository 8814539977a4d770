"""Describes the certificates of a former etcd. Pure."""

import ssl

from etcd_cluster.observe.certificates import parse_certificates
from etcd_cluster.state.adoption.former_etcd import FormerCertificate


def parse_certificate(
    files: tuple[str, str, str], chain_text: str, authorities_text: str
) -> FormerCertificate | None:
    """Parse the certificate of one port. Return None if either text contains no certificate.

    `files` holds the paths of the certificate, its private key and the trusted CAs.
    """
    chain = parse_certificates(chain_text.encode())
    authorities = parse_certificates(authorities_text.encode())
    if not chain or not authorities:
        return None
    path, key_path, authorities_path = files
    issuers = {one.issuer for one in chain}
    authority_ends = [one.expires for one in authorities if one.subject in issuers]
    return FormerCertificate(
        path=path,
        key_path=key_path,
        authorities_path=authorities_path,
        authorities=tuple(ssl.DER_cert_to_PEM_cert(one.der) for one in authorities),
        expires=min(one.expires for one in chain),
        authority_expires=max(authority_ends, default=None),
        addresses=chain[0].addresses,
        names=chain[0].names,
        is_for_clients=chain[0].is_for_clients,
        is_rsa=chain[0].is_rsa,
        common_name=chain[0].common_name,
    )
