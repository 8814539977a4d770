"""The names of a client's files, and digests of the CAs in them. Pure."""

import hashlib
import re

CA, CERTIFICATE, KEY = "ca.crt", "client.crt", "client.key"
PASSWORD = "password"  # noqa: S105  an additional file, only for a gateway client
PEM = re.compile("-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)
DIGITS = 16


def authority_digests(certificates: str) -> set[str]:
    """Return a short digest of each PEM certificate in the text."""
    return {hashlib.sha256(pem.encode()).hexdigest()[:DIGITS] for pem in PEM.findall(certificates)}
