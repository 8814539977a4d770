"""Authorities whose certificates a company's own authority signs.

Members trust these two, and never the authority of the company.
"""

from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from ipaddress import ip_address, ip_network
from pathlib import Path
from typing import TYPE_CHECKING

import pulumi

from etcd_cluster.config.served_names import is_address
from etcd_cluster.operations.state.authorities import PLANES, Plane

if TYPE_CHECKING:
    from cryptography import x509

Signature = Callable[[str], str]  # from a request to its certificate
SIGN_AGAIN = "Sign the request beside it again"


def authority_file(folder: str, plane: Plane, generation: int, ending: str) -> Path:
    """The request (csr) or the signed certificate (crt) of an authority."""
    return Path(folder, f"{plane}-g{generation}.{ending}")


def signature(
    folder: str | None, plane: Plane, generation: int, names: Sequence[str] = ()
) -> Signature | None:
    """The company's certificate for a request; None if the authority has to sign its own.

    The certificate must allow these `names` of members.
    """
    if not folder:
        return None
    path = authority_file(folder, plane, generation, "crt")
    try:
        certificate = path.read_text(errors="replace").strip() + "\n"
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        raise _folder_error(path, "read", error) from None

    def checked_certificate(request: str) -> str:
        if not request:  # with --target, Pulumi can leave out the request
            return certificate
        if fault := certificate_fault(certificate, request) or names_fault(certificate, names):
            # The authority may be another one than before.
            write_request(folder, plane, generation, request)
            raise pulumi.RunError(f"{path} {fault}")
        return certificate

    return checked_certificate


def no_signature(_: str) -> str:
    """The certificate before it is signed."""
    return ""


def has_signed(folder: str | None, generation: int) -> bool:
    """Whether the folder has both certificates."""
    return None not in [signature(folder, plane, generation) for plane in PLANES]


def write_request(folder: str, plane: Plane, generation: int, request: str) -> None:
    """Writes the request into the folder."""
    if not request or pulumi.runtime.is_dry_run():
        return
    path = authority_file(folder, plane, generation, "csr")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(request)
    except OSError as error:
        raise _folder_error(path, "written", error) from None


def _folder_error(path: Path, action: str, error: OSError) -> pulumi.RunError:
    return pulumi.RunError(
        f"certificates.authority.company_folder: {path} cannot be {action}: {error.strerror}. "
        "Repair the folder, or name another one"
    )


def signing_instructions(folder: str, generation: int) -> str:
    """The warning until the certificates are signed."""
    requests = _both_files(folder, generation, "csr")
    certificates = _both_files(folder, generation, "crt")
    return (
        f"the certificate authorities of generation {generation} need certificates from your "
        f"company. 'pulumi up' writes their requests, {requests}. "
        "Let your company's authority sign each one as an intermediate authority with the same "
        f"subject, write the certificates to {certificates}, then run 'pulumi up' again. "
        "Members stay unchanged"
    )


def lost_files_error(generation: int) -> str:
    """The error if the certificates are gone: self-signed ones would replace them."""
    files = _both_files("", generation, "crt")
    return (
        f"needs to be the folder with {files}, "
        f"because your company has signed the authorities of generation {generation}. "
        "Restore these files. Nothing was changed"
    )


def _both_files(folder: str, generation: int, ending: str) -> str:
    return " and ".join(str(authority_file(folder, plane, generation, ending)) for plane in PLANES)


def certificate_fault(signed: str, requested: str) -> str:
    """What is wrong with the certificate; empty if it is right."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    try:
        certificates = x509.load_pem_x509_certificates(signed.encode())
    except ValueError:
        return "is not a certificate in PEM format. Write the signed certificate into this file"
    if len(certificates) > 1:
        return (
            f"has {len(certificates)} certificates, and members would trust all of them. "
            "Leave only the certificate for the request beside it"
        )
    [certificate] = certificates
    request = x509.load_pem_x509_csr(requested.encode())
    if certificate.public_key() != request.public_key():
        return f"has another key than the request beside it. {SIGN_AGAIN}"
    if certificate.subject.public_bytes() != request.subject.public_bytes():
        return (
            f"has the subject '{certificate.subject.rfc4514_string()}' "
            f"instead of '{request.subject.rfc4514_string()}'. "
            f"{SIGN_AGAIN}, without a change of the subject"
        )
    if fault := _extension_fault(certificate):
        return fault
    if certificate.not_valid_after_utc < datetime.now(UTC):
        return f"has expired. {SIGN_AGAIN}"
    return ""


def _extension_fault(certificate: "x509.Certificate") -> str:
    """Why the certificate cannot sign what the cluster needs; empty if it can."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed
    from cryptography.x509.oid import ExtendedKeyUsageOID  # noqa: PLC0415

    extensions = {type(extension.value): extension.value for extension in certificate.extensions}
    constraints = extensions.get(x509.BasicConstraints)
    key_usage = extensions.get(x509.KeyUsage)
    purposes = extensions.get(x509.ExtendedKeyUsage)
    needed_purposes = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
    if not isinstance(constraints, x509.BasicConstraints) or not constraints.ca:
        return (
            f"cannot sign other certificates. {SIGN_AGAIN}, as an intermediate authority (CA:TRUE)"
        )
    if isinstance(key_usage, x509.KeyUsage) and not key_usage.key_cert_sign:
        return (
            f"has a key usage without the signing of certificates. {SIGN_AGAIN}, with keyCertSign"
        )
    if isinstance(purposes, x509.ExtendedKeyUsage) and not needed_purposes.issubset(purposes):
        return (
            "cannot sign certificates for both servers and clients. "
            f"{SIGN_AGAIN}, without an extended key usage"
        )
    if constraints.path_length == 0:
        return (
            "cannot sign the next authority, because it has the path length 0. "
            f"{SIGN_AGAIN}, without a path length"
        )
    return ""


def names_fault(signed: str, names: Sequence[str]) -> str:
    """Empty if the name constraints allow all names. One other name spoils a whole certificate."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    extensions = x509.load_pem_x509_certificate(signed.encode()).extensions
    try:
        constraints = extensions.get_extension_for_class(x509.NameConstraints).value
    except x509.ExtensionNotFound:
        return ""

    def matches(name: str, subtrees: Sequence[x509.GeneralName] | None) -> list[bool]:
        kind = x509.IPAddress if is_address(name) else x509.DNSName
        return [_is_below(name, str(one.value)) for one in subtrees or () if isinstance(one, kind)]

    def is_allowed(name: str) -> bool:
        is_permitted = any(matches(name, constraints.permitted_subtrees) or [True])
        return is_permitted and not any(matches(name, constraints.excluded_subtrees))

    if refused := [name for name in names if not is_allowed(name)]:
        return (
            f"has name constraints that do not allow {', '.join(refused)}, "
            "so clients would refuse the members. Remove these names from the configuration. "
            f"Or: {SIGN_AGAIN}, with constraints that allow them"
        )
    return ""


def _is_below(name: str, subtree: str) -> bool:
    if is_address(name):
        return ip_address(name) in ip_network(subtree)
    domain = subtree.lower()
    return domain in {"", name} or name.endswith(f".{domain.removeprefix('.')}")


def expiry(signed: str) -> str:
    """When the certificate expires, as the tls provider writes it; empty before it is signed."""
    if not signed:
        return ""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    certificate = x509.load_pem_x509_certificate(signed.encode())
    return certificate.not_valid_after_utc.isoformat().replace("+00:00", "Z")
