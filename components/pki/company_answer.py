"""Parses and validates the certificate file that a company returns. Pure. Slow to import."""

import base64
import math
import re
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import datetime
from ipaddress import ip_address, ip_network

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, pkcs7
from cryptography.x509.oid import ExtendedKeyUsageOID, ExtensionOID, SignatureAlgorithmOID

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.pki.company_chain import CompanyChain
from etcd_cluster.components.pki.go_parser import unparsable_parts
from etcd_cluster.config.served_names import is_address

Certificates = Sequence[x509.Certificate]  # as a path: each one is followed by its issuer

# Microsoft's CA also writes PKCS #7 with the label CERTIFICATE.
BLOCK = re.compile(rb"-----BEGIN ((?:X509 )?CERTIFICATE|PKCS7|CMS)-----([^-]*)-----END \1")
DER_START = re.compile(rb"\x30\x82(..)(?=[\x30\x06])", re.DOTALL)  # a sequence, and its length
WEAK = {SignatureAlgorithmOID.RSA_WITH_SHA1, SignatureAlgorithmOID.ECDSA_WITH_SHA1}
# What crypto/x509/parser.go handles in Go 1.24 and later.
GO_NAMES = (x509.DNSName, x509.IPAddress, x509.RFC822Name, x509.UniformResourceIdentifier)
GO_CRITICAL = {
    ExtensionOID.BASIC_CONSTRAINTS,
    ExtensionOID.CERTIFICATE_POLICIES,
    ExtensionOID.CRL_DISTRIBUTION_POINTS,
    ExtensionOID.EXTENDED_KEY_USAGE,
    ExtensionOID.INHIBIT_ANY_POLICY,
    ExtensionOID.KEY_USAGE,
    ExtensionOID.POLICY_CONSTRAINTS,
    ExtensionOID.POLICY_MAPPINGS,
}
X509_ERRORS = (x509.DuplicateExtension, x509.InvalidVersion, x509.UnsupportedGeneralNameType)
PRINTABLE_STRING = 0x13  # the ASN.1 tag with which the tls provider writes a subject
SIGN_AGAIN = "Sign the request next to it again"
SIGN_ELSEWHERE = "Let another CA of your company sign the request, for example the root"
SIGN_IN_ANOTHER_CHAIN = (
    "Have that certificate reissued, or have the request signed by a CA that is not below it"
)


class AnswerError(Exception):
    """The certificate file is unusable. The message is meant to follow the file's name."""


@contextmanager
def _without_warnings() -> Iterator[None]:
    """Hide the warnings about BER, which many CAs write, and about unusual names and serials."""
    with warnings.catch_warnings(action="ignore"):
        yield


@_without_warnings()
def checked_chain(
    answer: bytes,
    request: str,
    names: Sequence[str],
    now: datetime,
    *,
    needs_root: bool,
    unread: Sequence[str] = (),
) -> CompanyChain:
    """Return the validated certificate chain that a company CA issued for the CSR `request`.

    `answer` is the content of the file with the certificates. Raise AnswerError if it has no valid
    chain that permits the member names in `names`. The chain must end at a root, unless
    `needs_root` is false and the file has only one certificate. The PEM certificates in `unread`
    are exempt from the check that Go can parse them, because etcd never reads them.
    """
    certificates = _read_certificates(answer)
    requested = x509.load_pem_x509_csr(request.encode())
    own = [one for one in certificates if one.public_key() == requested.public_key()]
    if not own:
        raise AnswerError(
            f"has no certificate for the key of {_quoted(requested.subject)} in this stack. "
            "If the file belongs to another cluster, configure another folder. "
            f"Otherwise move it away, run {quoted_pulumi('up')}, "
            "and sign the request that this writes"
        )
    paths = [path for one in own for path in _paths_from([one], certificates)]
    needs_root = needs_root or len(certificates) > 1
    faults = []
    for path in sorted(paths, key=_preference):
        found = (*_parse_faults(path, unread), *_path_faults(path, requested.subject, names, now))
        fault = next(iter(found), "")
        if not fault and needs_root and not _is_root(path[-1]):
            fault = (
                f"is incomplete: it lacks the certificate of {_quoted(path[-1].issuer)} that has "
                f"signed {_quoted(path[-1].subject)}. "
                "Add the certificates of your company's CAs, up to the root"
            )
        if not fault:
            return _as_chain(path)
        faults.append(fault)
    raise AnswerError(faults[0])


@_without_warnings()
def recorded_chain(texts: Sequence[str]) -> CompanyChain | None:
    """Parse PEM certificates, the cluster's CA first, as a chain; None if that is self-signed."""
    path = [x509.load_pem_x509_certificate(text.encode()) for text in texts]
    return None if _is_root(path[0]) else _as_chain(path)


def _read_certificates(answer: bytes) -> Certificates:
    """Return all certificates in the file, sorted so that their order in it does not matter."""
    try:
        certificates = {one for part in _binary_parts(answer) for one in _decode(part)}
        for certificate in certificates:  # these parts are parsed at their first use
            _ = certificate.extensions, certificate.public_key()
            _ = certificate.subject, certificate.issuer
    except (*MALFORMED, UnsupportedAlgorithm, *X509_ERRORS):
        raise AnswerError(
            "has no certificates, or a damaged one. Write the signed certificate and its chain "
            "into this file, as PEM, DER or PKCS #7"
        ) from None
    return sorted(certificates, key=_pem)


def _binary_parts(answer: bytes) -> list[bytes]:
    """Split the file into DER certificates and PKCS #7 bundles, even if it mixes formats."""
    parts = []
    while start := DER_START.search(answer):
        end = start.end() + int.from_bytes(start[1])
        parts.append(answer[start.start() : end])
        answer = answer[: start.start()] + answer[end:]
    text = answer.replace(b"\0", b"").replace(rb"\n", b"\n")  # UTF-16, and strings of JSON
    parts += [base64.b64decode(content) for _, content in BLOCK.findall(text)]
    return parts or [base64.b64decode(text)]


def _decode(der: bytes) -> Certificates:
    try:
        return [x509.load_der_x509_certificate(der)]
    except ValueError:
        return pkcs7.load_der_pkcs7_certificates(der)


def _paths_from(start: Certificates, certificates: Certificates) -> Iterator[Certificates]:
    """Yield each full chain of issuers that extends `start`. Cross-signed CAs can give several."""
    issuers = [one for one in certificates if one not in start and _has_signed(one, start[-1])]
    if _is_root(start[-1]) or not issuers:
        yield start
        return
    for issuer in issuers:
        yield from _paths_from([*start, issuer], certificates)


def _has_signed(issuer: x509.Certificate, certificate: x509.Certificate) -> bool:
    if certificate.signature_algorithm_oid in WEAK:  # it cannot be verified, and is refused later
        return certificate.issuer == issuer.subject
    with suppress(ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
        certificate.verify_directly_issued_by(issuer)
        return True
    return False


def _is_root(certificate: x509.Certificate) -> bool:
    return _has_signed(certificate, certificate)


def _preference(path: Certificates) -> tuple[bool, float, int]:
    return not _is_root(path[-1]), -_first_end(path).timestamp(), len(path)


def _first_end(path: Certificates) -> datetime:
    return min(certificate.not_valid_after_utc for certificate in path)


def _parse_faults(path: Certificates, unread: Sequence[str]) -> Iterator[str]:
    for level, certificate in enumerate(path):
        fix = SIGN_IN_ANOTHER_CHAIN if level else f"{SIGN_AGAIN}, without it"
        for part in () if _pem(certificate) in unread else unparsable_parts(certificate):
            yield (
                f"has the certificate of {_quoted(certificate.subject)}, which has {part}. "
                f"Programs written in Go, such as etcd and etcdctl, cannot parse that. {fix}"
            )


def _path_faults(
    path: Certificates, subject: x509.Name, names: Sequence[str], now: datetime
) -> Iterator[str]:
    own = path[0]
    if own.subject != subject:  # another encoding of the same text is equal
        yield (
            f"has the subject {_quoted(own.subject)} instead of {_quoted(subject)}. "
            f"{SIGN_AGAIN}, without a change of the subject"
        )
    # Go stops at this certificate, which members and clients trust. It only parses those above.
    for extension in filter(_is_unknown_to_go, own.extensions):
        yield (
            f"has the critical extension {_extension_name(extension)}, which Go does not support, "
            f"so etcd would refuse every connection. {SIGN_AGAIN}, without this extension"
        )
    for level, certificate in enumerate(path):
        start = f"has the certificate of {_quoted(certificate.subject)}, which"
        if certificate.not_valid_after_utc < now:
            fix = "Get the current chain from your company" if level else SIGN_AGAIN
            yield f"{start} has expired on {certificate.not_valid_after_utc:%F}. {fix}"
        if certificate.not_valid_before_utc > now:
            yield (
                f"{start} is not valid before {certificate.not_valid_before_utc:%F %T} UTC. "
                "Wait until then, or correct the clock of this machine"
            )
        for problem, how in _signing_faults(certificate, level, names):
            fix = SIGN_ELSEWHERE if level else f"{SIGN_AGAIN}, {how}"
            yield f"{start} {problem}. {fix}"
        if certificate is not path[-1] and certificate.signature_algorithm_oid in WEAK:
            yield f"{start} is signed with SHA-1. Clients refuse that: have it signed with SHA-256"


def _is_unknown_to_go(extension: x509.Extension[x509.ExtensionType]) -> bool:
    """Return whether crypto/x509 rejects a certificate because of this critical extension."""
    value = extension.value
    if not extension.critical:
        return False
    if isinstance(value, x509.NameConstraints):
        subtrees = [*(value.permitted_subtrees or ()), *(value.excluded_subtrees or ())]
        return not all(isinstance(name, GO_NAMES) for name in subtrees)
    if isinstance(value, x509.SubjectAlternativeName):
        return not any(isinstance(name, GO_NAMES) for name in value)
    return extension.oid not in GO_CRITICAL


def _extension_name(extension: x509.Extension[x509.ExtensionType]) -> str:
    oid = extension.oid.dotted_string
    if isinstance(extension.value, x509.NameConstraints):
        return f"{oid} (name constraints with a directory name or another unusual kind of name)"
    if isinstance(extension.value, x509.UnrecognizedExtension):
        return oid
    return f"{oid} ({type(extension.value).__name__})"


def _signing_faults(
    certificate: x509.Certificate, level: int, names: Sequence[str]
) -> Iterator[tuple[str, str]]:
    """Yield (problem, fix) for each reason why a certificate cannot sign at this chain level."""
    constraints = _extension(certificate, x509.BasicConstraints)
    is_old_root = certificate.version == x509.Version.v1 and _is_root(certificate)
    if not (constraints and constraints.ca) and not is_old_root:
        yield "cannot sign other certificates", "as an intermediate CA (CA:TRUE)"
    key_usage = _extension(certificate, x509.KeyUsage)
    if key_usage and not key_usage.key_cert_sign:
        yield "has a key usage that does not allow signing certificates", "with keyCertSign"
    purposes = _extension(certificate, x509.ExtendedKeyUsage)
    needed = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
    if purposes and not needed.issubset(purposes):
        yield "cannot sign for both servers and clients", "without an extended key usage"
    if (length := _path_length(certificate)) < level:
        yield f"has pathlen:{length}, so clients refuse the cluster's CA below it", ""
    if refused := [name for name in names if not _allows_name(certificate, name)]:
        yield (
            f"has name constraints that do not allow these names of members: {', '.join(refused)}",
            "with constraints that allow them. Or remove additional names from the configuration",
        )


def _allows_name(certificate: x509.Certificate, name: str) -> bool:
    """Return whether the name constraints permit `name`. One violation voids a certificate."""
    constraints = _extension(certificate, x509.NameConstraints)
    if constraints is None:
        return True
    kind = x509.IPAddress if is_address(name) else x509.DNSName

    def matches(subtrees: Sequence[x509.GeneralName] | None) -> list[bool]:
        return [_is_below(name, str(one.value)) for one in subtrees or () if isinstance(one, kind)]

    is_permitted = any(matches(constraints.permitted_subtrees) or [True])
    return is_permitted and not any(matches(constraints.excluded_subtrees))


def _is_below(name: str, subtree: str) -> bool:
    if is_address(name):
        return ip_address(name) in ip_network(subtree)
    domain = subtree.lower()
    return domain in {"", name.lower()} or name.lower().endswith(f".{domain.removeprefix('.')}")


def _as_chain(path: Certificates) -> CompanyChain:
    own, *issuers = path
    top = path[-1]
    key = top.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return CompanyChain(
        certificate=_pem(own),
        issuers=tuple(map(_pem, issuers)),
        root=top.subject.public_bytes() + key if issuers else b"",
        not_after=_first_end(path).isoformat().replace("+00:00", "Z"),
        own_levels=_path_length(own),
        levels=min(_path_length(certificate) - level for level, certificate in enumerate(path)),
        is_reencoded=_is_reencoded(own.subject),
    )


def _is_reencoded(subject: x509.Name) -> bool:
    texts = [str(attribute.value).encode() for attribute in subject]
    encoded = subject.public_bytes()
    return any(bytes([PRINTABLE_STRING, len(text)]) + text not in encoded for text in texts)


def _path_length(certificate: x509.Certificate) -> float:
    constraints = _extension(certificate, x509.BasicConstraints)
    if constraints is None or constraints.path_length is None:
        return math.inf
    return constraints.path_length


def _extension[Extension: x509.ExtensionType](
    certificate: x509.Certificate, kind: type[Extension]
) -> Extension | None:
    try:
        return certificate.extensions.get_extension_for_class(kind).value
    except x509.ExtensionNotFound:
        return None


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(Encoding.PEM).decode()


def _quoted(name: x509.Name) -> str:
    return f"'{name.rfc4514_string()}'"
