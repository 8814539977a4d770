"""Where the URLs of a former etcd lead. Pure."""

from ipaddress import ip_address
from urllib.parse import urlsplit

from etcd_cluster.config.served_names import is_address
from etcd_cluster.operations.state.adoption.former_etcd import FormerEtcd

ALL_ADDRESSES = {"0.0.0.0", "::", ""}  # noqa: S104  as a URL to listen on has them


def split_urls(text: str) -> list[str]:
    """The URLs in the value of an option, or in an entry of the member list."""
    return text.replace(",", " ").split()


def host_of(url: str) -> str:
    """The name or the address in a URL, as the configuration has it."""
    host = (urlsplit(url).hostname or "").removesuffix(".")
    return str(ip_address(host)) if is_address(host) else host


def is_loopback(host: str) -> bool:
    """Whether this name or address leads to the host that uses it."""
    return host == "localhost" or (is_address(host) and ip_address(host).is_loopback)


def addresses_of(former: FormerEtcd, url: str) -> tuple[str, ...]:
    """The addresses at which the host of this etcd finds a URL."""
    host = host_of(url)
    return (host,) if is_address(host) else former.resolved.get(host, ())


def has_port_of(url: str, other: str) -> bool:
    """Whether two URLs have the same scheme and the same port."""
    first, second = urlsplit(url), urlsplit(other)
    return first.scheme == second.scheme and first.port == second.port


def leads_to(former: FormerEtcd, url: str, own_url: str) -> bool:
    """Whether a URL of this etcd is the same as one with an address."""
    return has_port_of(url, own_url) and host_of(own_url) in addresses_of(former, url)


def listened_urls(former: FormerEtcd, port: str) -> list[str]:
    """The URLs on which it listens for `client`, `peer` or `metrics`."""
    return split_urls(former.process.options.get(f"listen-{port}-urls", ""))


def listens_on(former: FormerEtcd, port: str, own_url: str) -> bool:
    """Whether it accepts connections of that kind at this URL."""
    hosts = {host_of(url) for url in listened_urls(former, port) if has_port_of(url, own_url)}
    return not hosts.isdisjoint({host_of(own_url), *ALL_ADDRESSES})
