"""An adoption accepts the certificates that etcd serves, and no damaged certificate causes a traceback."""

import ssl
from datetime import UTC, datetime
from ipaddress import ip_address
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from etcd_cluster.components.pki.company_answer import AnswerError, checked_chain
from etcd_cluster.observe.adoption.certificates import parse_certificate
from etcd_cluster.observe.certificates import parse_common_name
from etcd_cluster.observe.client_hosts.parse import certificate_expiry
from etcd_cluster.state.adoption.former_etcd import FormerCertificate
from tests.helpers.company_ca import Holder, openssl, root_ca
from tests.parsers.mutations import assert_no_traceback

FILES = ("m1.crt", "m1.key", "ca.crt")
NAMES = "subjectAltName=DNS:M1.example.org,IP:192.0.2.1,IP:2001:db8::1"
KEY = Ed25519PrivateKey.from_private_bytes(bytes(32))  # its signatures are the same in every run
NAME = x509.Name.from_rfc4514_string("CN=m1,O=Example,C=DE")


def fixed_certificate() -> bytes:
    """Return a self-signed certificate in DER format with the usual extensions."""
    times = datetime(2020, 1, 1, tzinfo=UTC), datetime(2060, 1, 2, 3, 4, 5, tzinfo=UTC)
    builder = x509.CertificateBuilder(NAME, NAME, KEY.public_key(), 7, *times)
    for extension in (
        x509.BasicConstraints(ca=True, path_length=1),
        x509.SubjectAlternativeName([x509.DNSName("m1.test"), x509.IPAddress(ip_address("192.0.2.1"))]),
        x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH, x509.ExtendedKeyUsageOID.CLIENT_AUTH]),
        x509.NameConstraints([x509.DNSName("test")], None),
        x509.SubjectKeyIdentifier(b"key"),
    ):
        builder = builder.add_extension(extension, critical=False)
    return builder.sign(KEY, None).public_bytes(Encoding.DER)


def parsed(own: Holder) -> FormerCertificate | None:
    return parse_certificate(FILES, own.certificate, own.above)


def test_an_adoption_reads_the_fields_of_a_certificate(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    own = root.issue("m1", f"{NAMES}\nextendedKeyUsage=serverAuth", "-days 20000")
    others = root_ca(tmp_path, "other", options="-days 9000").certificate
    ends = [x509.load_pem_x509_certificate(one.file.read_bytes()).not_valid_after_utc for one in (own, root)]
    found = parse_certificate(FILES, own.certificate, f"Größe\r\n{others}{root.certificate}".replace("\n", "\r\n"))
    assert [found.expires, found.authority_expires] == ends
    assert (found.names, found.addresses) == (("m1.example.org",), ("192.0.2.1", "2001:db8::1"))
    assert (found.common_name, found.is_for_clients, found.is_rsa) == ("m1", False, False)
    assert found.authorities == (others, root.certificate)


def test_an_adoption_reads_an_rsa_certificate_without_extensions(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    request = openssl(tmp_path, "req -new -newkey rsa:1024 -nodes -keyout m1.key -utf8 -subj /CN=a/CN=größe").decode()
    found = parse_certificate(FILES, root.sign(request, ""), root.certificate)
    assert (found.common_name, found.is_for_clients, found.is_rsa, found.names) == ("größe", True, True, ())


# Go's crypto/x509 parses each of these, and the package cryptography does not.
@pytest.mark.parametrize(
    "extension",
    [
        "basicConstraints=CA:FALSE,pathlen:0",
        "basicConstraints=DER:3003010100",  # CA:FALSE, although that is the default
        "keyUsage=digitalSignature,encipherOnly",
        "issuerAltName=DER:3004a3023000",  # an X.400 address
        "nameConstraints=permitted;IP:10.0.0.1/255.0.0.0",
    ],
)
def test_an_adoption_accepts_an_extension_that_etcd_accepts(tmp_path: Path, extension: str) -> None:
    found = parsed(root_ca(tmp_path).issue("m1", f"{NAMES}\nextendedKeyUsage=clientAuth\n{extension}"))
    assert (found.addresses, found.is_for_clients) == (("192.0.2.1", "2001:db8::1"), True)


@pytest.mark.parametrize(
    ("usual", "unusual", "name"),
    [
        (b"\x0c\x02m1", b"\x13\x02*&", "*&"),  # a PrintableString
        (b"\x0c\x02m1", b"\x14\x02m\xe4", "mä"),  # a T61String
        (b"\x0c\x02m1", b"\x1e\x02\0m", "m"),  # a BMPString
        (b"\x04\x05\x04\x03key", b"\x01\x01\0\x04\x02\x04\0", "m1"),  # critical:FALSE, although that is the default
    ],
)
def test_an_adoption_accepts_an_encoding_that_etcd_accepts(usual: bytes, unusual: bytes, name: str) -> None:
    assert usual in fixed_certificate()
    text = ssl.DER_cert_to_PEM_cert(fixed_certificate().replace(usual, unusual))
    found = parse_certificate(FILES, text, text)
    assert (found.common_name, found.addresses, found.authority_expires) == (name, ("192.0.2.1",), found.expires)


def read_on_hosts(text: str) -> object:
    return all([parse_certificate(FILES, text, text), parse_common_name(text.encode()), certificate_expiry(text)])


@pytest.mark.slow
def test_a_damaged_certificate_on_a_host() -> None:
    assert_no_traceback(lambda der: read_on_hosts(ssl.DER_cert_to_PEM_cert(der)), fixed_certificate(), count=1500)
    assert_no_traceback(read_on_hosts, ssl.DER_cert_to_PEM_cert(fixed_certificate()), count=100)


@pytest.mark.slow
def test_a_damaged_certificate_of_a_company() -> None:
    request = x509.CertificateSigningRequestBuilder(NAME).sign(KEY, None).public_bytes(Encoding.PEM).decode()

    def read(der: bytes) -> object:
        return checked_chain(der, request, ["m1.test"], datetime(2030, 1, 1, tzinfo=UTC), needs_root=False)

    assert_no_traceback(read, fixed_certificate(), AnswerError, count=1500)
