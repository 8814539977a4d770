"""Detects an HTTP proxy that would come between Pulumi and its program. Pure.

Pulumi's Python SDK connects to the engine with gRPC before the program starts. gRPC sends even a
connection to 127.0.0.1 through the proxy, and reads only lowercase environment variables.
"""

from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_network

LOOPBACK = "127.0.0.1"
BYPASS_PROXY = f"export no_grpc_proxy={LOOPBACK}"
PROXIES = ("grpc_proxy", "https_proxy", "http_proxy")


def is_loopback_proxied(environment: Mapping[str, str]) -> bool:
    """Return whether gRPC would connect to 127.0.0.1 through a proxy. BYPASS_PROXY fixes that."""
    if not any(map(environment.get, PROXIES)):
        return False
    exceptions = environment.get("no_grpc_proxy", environment.get("no_proxy", ""))
    return not any(map(_has_loopback, exceptions.split(",")))


def _has_loopback(exception: str) -> bool:
    with suppress(ValueError):
        return ip_address(LOOPBACK) in ip_network(exception.strip(), strict=False)
    return False
