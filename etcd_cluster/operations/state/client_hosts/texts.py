"""The names of a client's files, and short names for the authorities in them. Pure."""

import hashlib
import re

CA, CERTIFICATE, KEY = "ca.crt", "client.crt", "client.key"
PASSWORD = "password"  # noqa: S105  a further file, only for a client of the gateway
PEM = re.compile("-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)
DIGITS = 16


def authority_digests(certificates: str) -> set[str]:
    """A short name for each certificate in this text."""
    return {hashlib.sha256(pem.encode()).hexdigest()[:DIGITS] for pem in PEM.findall(certificates)}
