"""Reads the few fields that we need from certificates on hosts. Pure.

The package cryptography cannot do this job. It refuses certificates that Go accepts and that etcd
serves, such as one with `CA:FALSE,pathlen:0`, or with `&` in a PrintableString. So this module
looks only at the fields that it returns. RFC 5280, section 4.1, describes the structure.
"""

import base64
import re
from collections.abc import Iterator
from datetime import datetime
from ipaddress import ip_address
from typing import NamedTuple

BLOCK = re.compile(b"-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----")
# ASN.1 tags.
VERSION, EXTENSIONS, DNS_NAME, IP_ADDRESS, UTC_TIME = 0xA0, 0xA3, 0x82, 0x87, 0x17
ENCODINGS = {0x14: "latin-1", 0x1E: "utf-16-be"}  # of T61String and BMPString
# Object identifiers, encoded.
COMMON_NAME, ALTERNATIVE_NAMES, PURPOSES = b"\x55\x04\x03", b"\x55\x1d\x11", b"\x55\x1d\x25"
FOR_CLIENTS = {bytes.fromhex("2b06010505070302"), PURPOSES + b"\0"}  # clientAuth, or any purpose
RSA = bytes.fromhex("2a864886f70d010101")


class Certificate(NamedTuple):
    """An X.509 certificate. Its signature is not verified."""

    der: bytes
    issuer: bytes  # Go compares names byte by byte too
    subject: bytes
    common_name: str  # etcd uses it as the user name. Empty if there is none
    expires: datetime
    names: tuple[str, ...]  # DNS names, in lower case
    addresses: tuple[str, ...]
    is_for_clients: bool
    is_rsa: bool


def parse_certificates(text: bytes) -> list[Certificate]:
    """Return the PEM certificates in the text, or [] if one of them is damaged."""
    try:
        return [_parse_der(base64.b64decode(block)) for block in BLOCK.findall(text)]
    except ValueError, IndexError:
        return []


def parse_common_name(certificate: bytes) -> str:
    """Return the common name of a PEM certificate, or "" if it has none or is damaged."""
    return next((one.common_name for one in parse_certificates(certificate)), "")


def _parse_der(der: bytes) -> Certificate:
    [whole] = _contents(der)
    signed, _algorithm, _signature = _contents(whole)
    fields = [content for tag, content in _elements(signed) if tag != VERSION]
    _serial, _algorithm, issuer, validity, subject, key, *_ = fields
    extensions = {}
    for listed in _contents(dict(_elements(signed)).get(EXTENSIONS, b"")):
        for identifier, *_critical, value in map(_contents, _contents(listed)):
            extensions[identifier] = value
    names = _items(extensions.get(ALTERNATIVE_NAMES, b""))
    purposes = {purpose for _, purpose in _items(extensions.get(PURPOSES, b""))}
    return Certificate(
        der=der,
        issuer=issuer,
        subject=subject,
        common_name=["", *_common_names(subject)][-1],
        expires=_parse_time(*_elements(validity)[1]),
        names=tuple(name.decode("ascii").lower() for tag, name in names if tag == DNS_NAME),
        addresses=tuple(str(ip_address(name)) for tag, name in names if tag == IP_ADDRESS),
        is_for_clients=not purposes or not purposes.isdisjoint(FOR_CLIENTS),
        is_rsa=RSA in _contents(_contents(key)[0]),
    )


def _common_names(subject: bytes) -> Iterator[str]:
    for attributes in _contents(subject):
        for (_, identifier), (tag, value) in map(_elements, _contents(attributes)):
            if identifier == COMMON_NAME:
                yield value.decode(ENCODINGS.get(tag, "utf-8"))


def _parse_time(tag: int, digits: bytes) -> datetime:
    if tag == UTC_TIME:
        digits = (b"19" if digits >= b"50" else b"20") + digits
    return datetime.strptime(digits.decode(), "%Y%m%d%H%M%S%z")


def _elements(der: bytes) -> list[tuple[int, bytes]]:
    """Split consecutive DER elements into (tag, content). Raise ValueError if one is cut off."""
    elements = []
    while der:
        tag, length = der[:2]
        start = 2
        if length > 0x7F:  # the low bits count the bytes that contain the length
            start += length & 0x7F
            length = int.from_bytes(der[2:start])
        if start + length > len(der):
            raise ValueError(length)
        elements.append((tag, der[start : start + length]))
        der = der[start + length :]
    return elements


def _contents(der: bytes) -> list[bytes]:
    return [content for _, content in _elements(der)]


def _items(sequence: bytes) -> list[tuple[int, bytes]]:
    """Return the elements inside an encoded SEQUENCE, or [] for empty input."""
    return _elements(b"".join(_contents(sequence)))
