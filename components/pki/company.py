"""Authorities whose certificates a company's own authority signs. Members trust these two, and never that authority."""

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pulumi

from etcd_cluster.operations.state.authorities import PLANES, Plane

Signature = Callable[[str], str]  # from a request to its certificate


def authority_file(folder: str, plane: Plane, generation: int, ending: str) -> Path:
    """The request (csr) or the signed certificate (crt) of an authority."""
    return Path(folder, f"{plane}-g{generation}.{ending}")


def signature(folder: str | None, plane: Plane, generation: int) -> Signature | None:
    """Returns the signed certificate for a request; None if there is none. Then the authority signs its own."""
    path = authority_file(folder or "", plane, generation, "crt")
    if not folder:
        return None
    try:
        signed = path.read_text(errors="replace").strip() + "\n"
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        raise _unusable(path, "read", error) from None

    def checked(requested: str) -> str:
        if requested and (
            words := certificate_fault(signed, requested)
        ):  # with --target, Pulumi can leave out the request
            write_request(
                folder, plane, generation, requested
            )  # the authority may be another one than before
            raise pulumi.RunError(f"{path} {words}")
        return signed

    return checked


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
        raise _unusable(path, "written", error) from None


def _unusable(path: Path, action: str, error: OSError) -> pulumi.RunError:
    return pulumi.RunError(
        f"certificates.authority.company_folder: {path} cannot be {action}: {error.strerror}. Repair the folder, or "
        "name another one"
    )


def signing_instructions(folder: str, generation: int) -> str:
    """The warning until the certificates are signed."""
    requests, signed = (
        " and ".join(str(authority_file(folder, plane, generation, ending)) for plane in PLANES)
        for ending in ("csr", "crt")
    )
    return (
        f"the certificate authorities of generation {generation} need certificates from your company. 'pulumi up' "
        f"writes their requests, {requests}. Let your company's authority sign each one as an intermediate authority "
        f"with the same subject, write the certificates to {signed}, then run 'pulumi up' again. Members stay unchanged"
    )


def lost_files_error(generation: int) -> str:
    """The error if the certificates do not exist any more: the program would replace them by self-signed ones."""
    files = " and ".join(authority_file("", plane, generation, "crt").name for plane in PLANES)
    return (
        f"needs to be the folder with {files}, because your company has signed the authorities of generation "
        f"{generation}. Restore these files. Nothing was changed"
    )


def certificate_fault(signed: str, requested: str) -> str:
    """What is wrong with the certificate; empty if it is right."""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed
    from cryptography.x509.oid import ExtendedKeyUsageOID  # noqa: PLC0415

    try:
        found = x509.load_pem_x509_certificates(signed.encode())
    except ValueError:
        return "is not a certificate in PEM format. Write the signed certificate into this file"
    [one, *_], asked = found, x509.load_pem_x509_csr(requested.encode())
    extensions = [part.value for part in one.extensions]
    constraints = [value for value in extensions if isinstance(value, x509.BasicConstraints)]
    can_sign, is_last = (
        any(value.ca for value in constraints),
        any(value.path_length == 0 for value in constraints),
    )
    forbidden = any(
        isinstance(value, x509.KeyUsage) and not value.key_cert_sign for value in extensions
    )
    both = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
    limited = any(
        isinstance(value, x509.ExtendedKeyUsage) and not both <= {*value} for value in extensions
    )
    again = "Sign the request beside it again"
    faults = {
        f"has {len(found)} certificates, and members would trust all of them. Leave only the certificate for the "
        "request beside it": len(found) > 1,
        f"has another key than the request beside it. {again}": one.public_key()
        != asked.public_key(),
        f"has the subject '{one.subject.rfc4514_string()}' instead of '{asked.subject.rfc4514_string()}'. {again}, "
        "without a change of the subject": one.subject.public_bytes()
        != asked.subject.public_bytes(),
        f"cannot sign other certificates. {again}, as an intermediate authority (CA:TRUE)": not can_sign,
        f"has a key usage without the signing of certificates. {again}, with keyCertSign": forbidden,
        f"cannot sign certificates for both servers and clients. {again}, without an extended key usage": limited,
        f"cannot sign the next authority, because it has the path length 0. {again}, without a path length": is_last,
        f"has expired. {again}": one.not_valid_after_utc < datetime.now(UTC),
    }
    return next((words for words, wrong in faults.items() if wrong), "")


def expiry(signed: str) -> str:
    """When the certificate expires, as the tls provider writes it; empty before it is signed."""
    if not signed:
        return ""
    from cryptography import x509  # noqa: PLC0415  slow to import, and rarely needed

    return (
        x509.load_pem_x509_certificate(signed.encode())
        .not_valid_after_utc.isoformat()
        .replace("+00:00", "Z")
    )
