"""Which certificates of web servers and proxies this machine accepts, and why it refuses one."""

import http.client
import os
import ssl
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

VARIABLE = "SSL_CERT_FILE"
# Of Debian, Enterprise Linux, SUSE, and others. The Python of conda, for example, reads none.
SYSTEM_STORES = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
)
UNKNOWN_ISSUER = {2, 18, 19, 20, 21}  # X509_V_ERR_* of OpenSSL


def authority_files() -> list[Path]:
    """The store of the system, and the file of SSL_CERT_FILE, as far as they can be read."""
    system_store = next(filter(_is_readable, SYSTEM_STORES), "")
    names = (system_store, os.environ.get(VARIABLE, ""))
    return [Path(name) for name in dict.fromkeys(names) if _is_readable(name)]


def _is_readable(name: str) -> bool:
    return os.path.isfile(name) and os.access(name, os.R_OK)


def _verifying_context() -> ssl.SSLContext:
    """It verifies as curl does.

    From 3.13 on, Python also checks the form of certificates. It would refuse the CA of many
    proxies, whose Basic Constraints are not critical (cpython#133564).
    """
    context = ssl.create_default_context()
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    for file in authority_files():
        with suppress(ssl.SSLError):  # it has no certificate, which only matters after a refusal
            context.load_verify_locations(file)
    return context


class _PresentedCertificateError(Exception):
    """Ends a connection before its request. Its argument is the certificate, as DER."""


class _HandshakeOnly(http.client.HTTPSConnection):
    """Sends nothing to the server, which was not verified."""

    def connect(self) -> None:
        super().connect()
        raise _PresentedCertificateError(self.sock.getpeercert(binary_form=True))


class VerifyingHandler(urllib.request.HTTPSHandler):
    """Opens https URLs. The error for a refused certificate names its issuer."""

    def https_open(self, req: urllib.request.Request) -> http.client.HTTPResponse:
        """The response; URLError if there is none."""
        try:
            return self.do_open(http.client.HTTPSConnection, req, context=_verifying_context())
        except urllib.error.URLError as error:
            if not isinstance(error.reason, ssl.SSLCertVerificationError):
                raise
            raise urllib.error.URLError(_refusal_text(error.reason, self._issuer(req))) from None

    def _issuer(self, request: urllib.request.Request) -> str:
        """Python keeps no certificate that it has refused. So this needs a second handshake."""
        from cryptography import x509  # noqa: PLC0415  slow to import

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        with suppress(OSError, ValueError, http.client.HTTPException):
            try:
                self.do_open(_HandshakeOnly, request, context=context)
            except _PresentedCertificateError as presented:
                issuer = x509.load_der_x509_certificate(presented.args[0]).issuer
                return repr(issuer.rfc4514_string())
        return "not known"


def _refusal_text(error: ssl.SSLCertVerificationError, issuer: str) -> str:
    if error.verify_code not in UNKNOWN_ISSUER:
        problem = error.verify_message.rstrip(".")
        return f"the certificate of the server is refused: {problem}. Its issuer is {issuer}"
    configured = os.environ.get(VARIABLE, "")
    fix = f"set {VARIABLE} to a file with this CA in PEM format"
    if _is_readable(configured):
        fix = f"add this CA in PEM format to {configured}, the file of {VARIABLE}"
    elif configured:
        fix += f": {configured} cannot be read"
    return (
        f"the certificate of the server is from {issuer}, which this machine does not trust.\n"
        f"If this is a CA of your company, {fix}"
    )
