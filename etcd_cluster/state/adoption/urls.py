"""Parses and resolves the URLs of a former etcd. Pure."""

from ipaddress import ip_address
from urllib.parse import urlsplit

from etcd_cluster.config.served_names import is_address
from etcd_cluster.state.adoption.former_etcd import FormerEtcd

ALL_ADDRESSES = {"0.0.0.0", "::", ""}  # noqa: S104  as a URL to listen on has them


def split_urls(text: str) -> list[str]:
    """Split a list of URLs that are separated by commas or whitespace."""
    return text.replace(",", " ").split()


def host_of(url: str) -> str:
    """Return the URL's host name or address, normalized as in the configuration."""
    host = (urlsplit(url).hostname or "").removesuffix(".")
    return str(ip_address(host)) if is_address(host) else host


def is_loopback(host: str) -> bool:
    """Return whether `host` is localhost or a loopback address."""
    return host == "localhost" or (is_address(host) and ip_address(host).is_loopback)


def addresses_of(former: FormerEtcd, url: str) -> tuple[str, ...]:
    """Return the IP addresses of the URL's host, as resolved on the host of `former`, or ()."""
    host = host_of(url)
    return (host,) if is_address(host) else former.resolved.get(host, ())


def has_port_of(url: str, other: str) -> bool:
    """Return whether two URLs have the same scheme and the same port."""
    first, second = urlsplit(url), urlsplit(other)
    return first.scheme == second.scheme and first.port == second.port


def leads_to(former: FormerEtcd, url: str, own_url: str) -> bool:
    """Return whether `url` resolves to the scheme, address and port of `own_url`."""
    return has_port_of(url, own_url) and host_of(own_url) in addresses_of(former, url)


def listened_urls(former: FormerEtcd, port: str) -> list[str]:
    """Return the former etcd's listen URLs for `client`, `peer` or `metrics`."""
    return split_urls(former.process.options.get(f"listen-{port}-urls", ""))


def listens_on(former: FormerEtcd, port: str, own_url: str) -> bool:
    """Return whether the former etcd listens at `own_url` for `client`, `peer` or `metrics`."""
    hosts = {host_of(url) for url in listened_urls(former, port) if has_port_of(url, own_url)}
    return not hosts.isdisjoint({host_of(own_url), *ALL_ADDRESSES})
