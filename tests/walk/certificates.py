"""Gives short names to the CAs that the real program creates, and reads them in certificates.

"2g1" is generation 1 of the second stack. Its peer CA and its client CA have the same name.
"""

import re
from datetime import UTC, datetime, timedelta
from functools import cache

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePublicKey

CLOCK = 1_800_000_000  # of all hosts
# A certificate is valid from this time, plus one second for each renewal.
FIRST_ISSUE = datetime.fromtimestamp(CLOCK, UTC) - timedelta(days=30)
COMPANY = "company"
PEM = re.compile(r"-----BEGIN CERTIFICATE-----\n.*?-----END CERTIFICATE-----\n?", re.DOTALL)

# Keys are random, so all worlds can share these.
_names: dict[int, str] = {}  # by public key
_signers: dict[bytes, str] = {}  # by the signature of a certificate


def name_authority(key: EllipticCurvePublicKey, name: str) -> None:
    _names[key.public_numbers().x] = name


def note_signer(certificate: str, authority: str) -> None:
    _signers[_parsed(certificate)[0].signature] = authorities_in(authority)[0]


@cache
def _parsed(text: str) -> list[x509.Certificate]:
    return [x509.load_pem_x509_certificate(one.encode()) for one in PEM.findall(text)]


@cache
def authorities_in(text: str) -> tuple[str, ...]:
    """Return the names of the CAs in a bundle. All those that no stack has created are called COMPANY."""
    return tuple(_names.get(one.public_key().public_numbers().x, COMPANY) for one in _parsed(text))


def leaf_of(chain: str) -> str:
    return PEM.search(chain)[0]


def signer_of(text: str) -> str:
    """Return the CA that has signed a member's or a client's certificate, or "" if the text has none."""
    return _signers.get(_parsed(text)[0].signature, "") if _parsed(text) else ""


@cache
def verifies(authorities: str, chain: str) -> bool:
    """Return whether a client that trusts `authorities` accepts a server that sends `chain`."""
    leaf, *links = _parsed(chain)
    accepted = [leaf]
    for certificate in accepted:
        if any(_has_signed(authority, certificate) for authority in _parsed(authorities)):
            return True
        accepted += [link for link in links if link not in accepted and _has_signed(link, certificate)]
    return False


def _has_signed(issuer: x509.Certificate, certificate: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except ValueError, InvalidSignature:
        return False
    return True


@cache
def common_name(text: str) -> str:
    """Return the common name of the first certificate, or "" if there is none."""
    subjects = (one.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME) for one in _parsed(text)[:1])
    return "".join(name.value for names in subjects for name in names)


@cache
def dns_names(text: str) -> list[str]:
    extension = _parsed(text)[0].extensions.get_extension_for_class(x509.SubjectAlternativeName)
    return extension.value.get_values_for_type(x509.DNSName)


def issue_number(text: str) -> int:
    return (_parsed(text)[0].not_valid_before_utc - FIRST_ISSUE).seconds


def summary(text: str) -> str:
    """Return the CA, the number and the user of a client's certificate, such as "1g1 2 apiserver"."""
    return f"{signer_of(text)} {issue_number(text)} {common_name(text)}" if signer_of(text) else text
