"""Parsers for the additional DNS names and IP addresses in the members' server certificates."""

import re
from ipaddress import ip_address
from typing import Annotated

from pydantic import AfterValidator

from etcd_cluster.common.config_model import Kind, Malformed

PART = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
DNS_NAME = rf"(?=.{{1,253}}$){PART}(\.{PART})*"
WILDCARD = "*."
NAMES_HELP = (
    "Additional DNS names and IP addresses for the server certificate of this member "
    "([names.md](names.md))."
)
ENDPOINT_HELP = (
    "The DNS name of this member in the endpoints of stack outputs and clients. "
    "It is also added to the server certificate. If not set, the endpoints use `address`."
)


def is_address(text: str) -> bool:
    """Return whether `text` is an IP address that can be a subject alternative name."""
    try:
        ip_address(text)
    except ValueError:
        return False
    return "%" not in text


def parse_served_name(text: str) -> str:
    """Normalize an IP address, DNS name or wildcard for a certificate, or raise Malformed."""
    if is_address(text):
        address = ip_address(text)
        if address.is_unspecified or address.is_multicast:
            raise Malformed("is not the address of a server", "write the address that clients use")
        return str(address)
    if not text.startswith(WILDCARD):
        return _parse_dns_name(text)
    domain = _parse_dns_name(text.removeprefix(WILDCARD))
    if "." not in domain:
        raise Malformed(
            "is a wildcard that OpenSSL does not accept",
            "write at least two parts after the star, such as *.example.org",
        )
    return WILDCARD + domain


def parse_endpoint_name(text: str) -> str:
    """Normalize a DNS name. Raise Malformed if invalid, an address, a wildcard or localhost."""
    name = parse_served_name(text)
    if is_address(name) or name.startswith(WILDCARD) or "localhost" in name.split("."):
        raise Malformed(
            "is not the DNS name of one member",
            "write a name such as etcd1.example.org, or move this value to `names`",
        )
    return name


def _parse_dns_name(text: str) -> str:
    if not text.isascii():
        raise Malformed("contains non-ASCII letters", "write the form that starts with xn--")
    name = text.lower().removesuffix(".")
    if re.search(r"[/\[]|^[^:]*:[0-9]+$", name):
        raise Malformed(
            "contains more than a name or an address",
            "write it without https://, brackets, port, path and prefix length",
        )
    # Resolvers read a name that ends in a number as an address.
    if not re.fullmatch(DNS_NAME, name) or name.rpartition(".")[2].isdigit():
        raise Malformed(
            "is not a DNS name or an IP address",
            "write a name such as etcd.example.org: parts of at most 63 letters, digits and "
            "hyphens, with dots between",
        )
    return name


ServedName = Annotated[str, AfterValidator(parse_served_name), Kind("DNS name or IP address")]
EndpointName = Annotated[str, AfterValidator(parse_endpoint_name), Kind("DNS name")]
