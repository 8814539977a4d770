"""The company's CA of a walk, and the folder in which it exchanges files with the program."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import cache
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding

from tests.walk.certificates import FIRST_ISSUE
from tests.walk.program.stack_file import COMPANY_FOLDER
from tests.walk.world import World

ROOT = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "Company root")])
USES = ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement")
SIGNS = x509.KeyUsage(
    **dict.fromkeys(USES, False), key_cert_sign=True, crl_sign=True, encipher_only=False, decipher_only=False
)


@contextmanager
def company_folder(world: World) -> Iterator[None]:
    """Give one run the world's files, and record those that it has written. All worlds share one real directory."""
    folder = Path(COMPANY_FOLDER)
    for name, text in world.company_files.items():
        folder.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    try:
        yield
    finally:
        if folder.exists():
            world.company_files = {file.name: file.read_text() for file in folder.iterdir()}
            shutil.rmtree(folder)


def unsigned_requests(world: World) -> list[str]:
    files = world.company_files
    return [
        name for name in files if name.endswith(".csr") and not _answers(files.get(_answer_file(name)), files[name])
    ]


def sign_requests(world: World) -> None:
    for name in unsigned_requests(world):
        request = x509.load_pem_x509_csr(world.company_files[name].encode())
        chain = _certificate(request.subject, request.public_key()) + root_certificate()
        world.company_files[_answer_file(name)] = chain


def _answer_file(request: str) -> str:
    return request.replace(".csr", ".crt")


def _answers(chain: str | None, request: str) -> bool:
    key = chain and x509.load_pem_x509_certificate(chain.encode()).public_key()
    return key == x509.load_pem_x509_csr(request.encode()).public_key()


@cache
def _root_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


@cache
def root_certificate() -> str:
    return _certificate(ROOT, _root_key().public_key())


def _certificate(subject: x509.Name, key: ec.EllipticCurvePublicKey) -> str:
    end = datetime.now(UTC) + timedelta(days=4000)
    builder = x509.CertificateBuilder(ROOT, subject, key, x509.random_serial_number(), FIRST_ISSUE, end)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    builder = builder.add_extension(SIGNS, critical=True)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
    issuer = x509.AuthorityKeyIdentifier.from_issuer_public_key(_root_key().public_key())
    builder = builder.add_extension(issuer, critical=False)
    return builder.sign(_root_key(), hashes.SHA256()).public_bytes(Encoding.PEM).decode()
