"""The certificate authorities of a company, made with openssl."""

import shlex
import subprocess
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from tests.helpers.needs import require_programs

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
CA = "keyUsage=critical,keyCertSign,cRLSign\nbasicConstraints=critical,CA:TRUE"
LAST_CA = f"{CA},pathlen:0"


def openssl(folder: Path, command: str, stdin: str = "") -> bytes:
    require_programs("openssl")
    done = subprocess.run(["openssl", *shlex.split(command)], cwd=folder, input=stdin.encode(), capture_output=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def new_request(folder: Path, name: str, curve: str = "P-256") -> str:
    """Writes NAME.key, and returns a request with this common name, as a PrintableString like that of Go."""
    (folder / "printable").write_text("[req]\nstring_mask=default\ndistinguished_name=name\n[name]\n")
    new_key = NEW_KEY.replace("P-256", curve)
    return openssl(folder, f"req -new -config printable {new_key} -keyout {name}.key -subj /CN={name}").decode()


@dataclass(frozen=True)
class Holder:
    """The owner of NAME.crt and NAME.key in the folder."""

    folder: Path
    name: str
    above: str = ""  # the certificates up to the root
    request: str = ""

    @property
    def file(self) -> Path:
        return self.folder / f"{self.name}.crt"

    @property
    def certificate(self) -> str:
        return self.file.read_text()

    @property
    def chain(self) -> str:
        return self.certificate + self.above

    def sign(self, request: str, extensions: str = CA, options: str = "-days 3650") -> str:
        (self.folder / "extensions").write_text(extensions)
        command = f"x509 -req -CA {self.name}.crt -CAkey {self.name}.key -CAcreateserial -extfile extensions {options}"
        return openssl(self.folder, command, request).decode()

    def with_lifetime(self, certificate: str, lifetime: timedelta) -> str:
        """Sign a certificate again, valid from now for this time. openssl counts only whole days."""
        old, now = x509.load_pem_x509_certificate(certificate.encode()), datetime.now(UTC)
        key = serialization.load_pem_private_key(self.file.with_suffix(".key").read_bytes(), None)
        validity = (now - timedelta(minutes=1), now + lifetime)
        new = x509.CertificateBuilder(
            old.issuer, old.subject, old.public_key(), old.serial_number + 1, *validity, list(old.extensions)
        )
        return new.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()

    def issue(self, name: str, extensions: str = CA, options: str = "-days 3650") -> Holder:
        holder = Holder(self.folder, name, self.chain, new_request(self.folder, name))
        holder.file.write_text(self.sign(holder.request, extensions, options))
        return holder


def root_ca(
    folder: Path, name: str = "company", extensions: str = CA, options: str = "", curve: str = "P-256"
) -> Holder:
    (folder / "extensions").write_text(extensions)
    command = f"x509 -req -signkey {name}.key -days 3650 -extfile extensions -out {name}.crt {options}"
    openssl(folder, command, new_request(folder, name, curve))
    return Holder(folder, name)


def as_pkcs7(folder: Path, certificates: str, form: str = "DER") -> bytes:
    (folder / "certificates").write_text(certificates)
    return openssl(folder, f"crl2pkcs7 -nocrl -certfile certificates -outform {form}")
