"""The resources of pulumi-tls, with real keys and certificates."""

import base64
import re
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
    ssh_key_fingerprint,
)
from cryptography.x509.name import _ASN1Type

from tests.simulated_pulumi.providers import Change, Provider
from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, plain, secret

SUBJECT = {"organization": x509.NameOID.ORGANIZATION_NAME, "commonName": x509.NameOID.COMMON_NAME}
EARLY_RENEWAL = "earlyRenewalHours"  # the only input that can be updated


class Immutable(Provider):
    def diff(self, old: Resource, inputs: Properties) -> Change:
        is_same = plain(old.inputs) | {EARLY_RENEWAL: 0} == plain(inputs) | {EARLY_RENEWAL: 0}
        return super().diff(old, inputs) if is_same else Change.REPLACE

    def predict(self, old: Resource | None, new: Resource) -> Properties:
        return (old.outputs if old else {}) | new.inputs


class PrivateKey(Immutable):
    def create(self, new: Resource) -> Properties:
        is_ecdsa = {"ECDSA": True, "ED25519": False}[new.inputs["algorithm"]]
        key = ec.generate_private_key(ec.SECP256R1()) if is_ecdsa else ed25519.Ed25519PrivateKey.generate()
        formats = {
            "privateKeyPem": PrivateFormat.TraditionalOpenSSL if is_ecdsa else PrivateFormat.PKCS8,
            "privateKeyPemPkcs8": PrivateFormat.PKCS8,
            "privateKeyOpenssh": PrivateFormat.OpenSSH,
        }
        private = {
            name: secret(key.private_bytes(Encoding.PEM, form, NoEncryption()).decode())
            for name, form in formats.items()
        }
        public = key.public_key()
        fingerprint = base64.b64encode(ssh_key_fingerprint(public, hashes.SHA256())).decode().rstrip("=")
        return (
            new.inputs
            | private
            | {
                "publicKeyPem": public.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode(),
                "publicKeyOpenssh": public.public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode() + "\n",
                "publicKeyFingerprintSha256": f"SHA256:{fingerprint}",
            }
        )


class CertRequest(Immutable):
    def create(self, new: Resource) -> Properties:
        return new.inputs | {"certRequestPem": _request(plain(new.inputs)).public_bytes(Encoding.PEM).decode()}


@dataclass
class Certificate(Immutable):
    """`SelfSignedCert` and `LocallySignedCert`. Any run replaces one that is due for renewal."""

    now: Callable[[], datetime]

    def diff(self, old: Resource, inputs: Properties) -> Change:
        early = timedelta(hours=inputs.get(EARLY_RENEWAL, 0))
        is_due = self.now() >= datetime.fromisoformat(old.outputs["validityEndTime"]) - early
        return Change.REPLACE if is_due else super().diff(old, inputs)

    def create(self, new: Resource) -> Properties:
        inputs = plain(new.inputs)
        if "caCertPem" in inputs:
            request = x509.load_pem_x509_csr(inputs["certRequestPem"].encode())
            issuer, key = x509.load_pem_x509_certificate(inputs["caCertPem"].encode()), inputs["caPrivateKeyPem"]
        else:
            request = issuer = _request(inputs)
            key = inputs["privateKeyPem"]
        start = self.now()
        end = start + timedelta(hours=inputs["validityPeriodHours"])
        serial = x509.random_serial_number()
        builder = x509.CertificateBuilder(issuer.subject, request.subject, request.public_key(), serial, start, end)
        builder = builder.add_extension(x509.BasicConstraints(bool(inputs.get("isCaCertificate")), None), critical=True)
        for extension in request.extensions:
            builder = builder.add_extension(extension.value, critical=False)
        text = builder.sign(_key(key), hashes.SHA256()).public_bytes(Encoding.PEM).decode()
        return new.inputs | {
            "certPem": text,
            "validityStartTime": start.isoformat(),
            "validityEndTime": end.isoformat(),
        }


def tls_providers(now: Callable[[], datetime] = lambda: datetime.now(UTC)) -> dict[str, Provider]:
    return {
        "tls:index/privateKey:PrivateKey": PrivateKey(),
        "tls:index/certRequest:CertRequest": CertRequest(),
        "tls:index/selfSignedCert:SelfSignedCert": Certificate(now),
        "tls:index/locallySignedCert:LocallySignedCert": Certificate(now),
    }


def _key(text: str) -> Any:
    return load_pem_private_key(text.encode(), None)


def _encoding(text: str) -> _ASN1Type:
    """Choose as Go's encoding/asn1 does."""
    return _ASN1Type.PrintableString if re.fullmatch(r"[A-Za-z0-9 '()+,./:=?-]*", text) else _ASN1Type.UTF8String


def _request(inputs: Properties) -> x509.CertificateSigningRequest:
    subject = inputs.get("subject", {})
    texts = {oid: subject[field] for field, oid in SUBJECT.items() if field in subject}
    name = x509.Name([x509.NameAttribute(oid, text, _encoding(text)) for oid, text in texts.items()])
    builder = x509.CertificateSigningRequestBuilder(name)
    addresses = [x509.IPAddress(ip_address(one)) for one in inputs.get("ipAddresses", ())]
    if names := [*map(x509.DNSName, inputs.get("dnsNames", ())), *addresses]:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    return builder.sign(_key(inputs["privateKeyPem"]), hashes.SHA256())
