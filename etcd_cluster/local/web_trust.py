"""Verifies the TLS certificates of web servers and proxies, and explains why one is rejected."""

import http.client
import os
import ssl
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

VARIABLE = "SSL_CERT_FILE"
# The CA bundles of Debian, Enterprise Linux, SUSE and others. Some Pythons (conda's) read none.
SYSTEM_STORES = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
)
UNKNOWN_ISSUER = {2, 18, 19, 20, 21}  # X509_V_ERR_* of OpenSSL


def authority_files() -> list[Path]:
    """Return the system CA bundle and the file in SSL_CERT_FILE, if they are readable."""
    system_store = next(filter(_is_readable, SYSTEM_STORES), "")
    names = (system_store, os.environ.get(VARIABLE, ""))
    return [Path(name) for name in dict.fromkeys(names) if _is_readable(name)]


def _is_readable(name: str) -> bool:
    return os.path.isfile(name) and os.access(name, os.R_OK)


def _verifying_context() -> ssl.SSLContext:
    """Return an SSL context that verifies certificates as curl does.

    Since 3.13, Python also checks that certificates follow RFC 5280. It would reject the CA of many
    proxies, whose Basic Constraints are not marked critical (cpython#133564).
    """
    context = ssl.create_default_context()
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    for file in authority_files():
        with suppress(
            ssl.SSLError
        ):  # a file without certificates matters only if verification fails
            context.load_verify_locations(file)
    return context


class _PresentedCertificateError(Exception):
    """Aborts a connection before the request. Its argument is the server's DER certificate."""


class _HandshakeOnly(http.client.HTTPSConnection):
    """A connection that stops after the handshake, so the unverified server gets no request."""

    def connect(self) -> None:
        super().connect()
        raise _PresentedCertificateError(self.sock.getpeercert(binary_form=True))


class VerifyingHandler(urllib.request.HTTPSHandler):
    """An HTTPS handler whose error for a rejected certificate includes the issuer."""

    def https_open(self, req: urllib.request.Request) -> http.client.HTTPResponse:
        """Send the request and return the response, or raise URLError."""
        try:
            return self.do_open(http.client.HTTPSConnection, req, context=_verifying_context())
        except urllib.error.URLError as error:
            if not isinstance(error.reason, ssl.SSLCertVerificationError):
                raise
            raise urllib.error.URLError(_refusal_text(error.reason, self._issuer(req))) from None

    def _issuer(self, request: urllib.request.Request) -> str:
        """Return the quoted issuer of the server's certificate, or "not known".

        This needs a second handshake, because Python does not keep a certificate that it rejected.
        """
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
