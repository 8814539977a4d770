"""The internet as a company shows it: a proxy on loopback that opens TLS with the company's own CA.

It answers all requests itself, from files. Nothing leaves this machine.
"""

import ssl
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Lock, Thread
from typing import Self

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

ISSUER = "CN=Example Inspection CA"
PEM = serialization.Encoding.PEM
KEY = ec.generate_private_key(ec.SECP256R1())


def certificate(subject: str, extension: x509.ExtensionType) -> bytes:
    """No extension is critical, as in the CAs of many proxies. Python 3.13 and later refuses that by default."""
    now = datetime.now(UTC)
    names = x509.Name.from_rfc4514_string(ISSUER), x509.Name.from_rfc4514_string(subject)
    period = now - timedelta(days=1), now + timedelta(days=1)
    builder = x509.CertificateBuilder(*names, KEY.public_key(), x509.random_serial_number(), *period)
    return builder.add_extension(extension, critical=False).sign(KEY, hashes.SHA256()).public_bytes(PEM)


class CompanyProxy(ThreadingHTTPServer):
    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        folder.mkdir(exist_ok=True)
        self.authority = folder / "company.pem"
        self.authority.write_bytes(certificate(ISSUER, x509.BasicConstraints(ca=True, path_length=None)))
        self.published: dict[str, Path] = {}  # by URL
        self.requests: list[tuple[str, int]] = []  # each URL, and the first byte that was asked for
        self.breaks_in = ""  # the download of this URL ends in its middle
        self.name_in_certificates = ""  # in place of that of the server
        self._lock = Lock()

    def __enter__(self) -> Self:
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    @property
    def environment(self) -> dict[str, str]:
        return {"https_proxy": f"http://127.0.0.1:{self.server_port}", "SSL_CERT_FILE": str(self.authority)}

    def publish(self, url: str, *files: Path) -> None:
        self.published |= {f"{url}/{file.name}": file for file in files}

    def context_for(self, host: str) -> ssl.SSLContext:
        names = x509.SubjectAlternativeName([x509.DNSName(self.name_in_certificates or host)])
        key = KEY.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with self._lock:
            file = self.authority.with_name("server.pem")
            file.write_bytes(key + certificate("CN=server", names))
            context.load_cert_chain(file)
        return context

    def handle_error(self, *_: object) -> None:
        """Clients end the connection if they refuse the certificate."""


class Request(BaseHTTPRequestHandler):
    server: CompanyProxy

    def do_CONNECT(self) -> None:
        self.send_response(200)
        self.end_headers()
        context = self.server.context_for(self.path.partition(":")[0])
        with context.wrap_socket(self.connection, server_side=True) as opened:
            Request(opened, self.client_address, self.server)

    def do_GET(self) -> None:
        url = f"https://{self.headers['Host']}{self.path}"
        start = int(self.headers.get("Range", "=0-").partition("=")[2].partition("-")[0])
        self.server.requests.append((url, start))
        file = self.server.published.get(url)
        if file is None:
            self.send_error(404)
            return
        content = file.read_bytes()
        end = len(content) // 2 if url == self.server.breaks_in else len(content)
        self.send_response(206 if start else 200)
        if start:
            self.send_header("Content-Range", f"bytes {start}-{len(content) - 1}/{len(content)}")
        self.send_header("Content-Length", str(len(content) - start))
        self.send_header("Content-Type", self.content_type(file))
        self.end_headers()
        self.wfile.write(content[start:end])

    @staticmethod
    def content_type(file: Path) -> str:
        return "text/html" if file.suffix == ".html" else "application/octet-stream"

    def log_message(self, *_: object) -> None:
        """Prints nothing."""
