"""The commands of virsh for networks and bridges."""

from html import escape
from ipaddress import ip_interface
from xml.etree import ElementTree

from tests.simulated_libvirt.objects import LibvirtError, Network, Reservation
from tests.simulated_libvirt.request import Commands, Request, fields


def _network(request: Request) -> Network:
    return request.hypervisor.network(request.subject("--network"))


def _net_list(request: Request) -> str:
    networks = request.hypervisor.networks
    return "\n".join(name for name in sorted(networks) if networks[name].is_active or "--all" in request.options)


def _net_info(request: Request) -> str:
    network, name = _network(request), request.subject("--network")
    return fields({"Name": name, "Active": network.is_active, "Persistent": True, "Autostart": network.autostart})


def _net_dumpxml(request: Request) -> str:
    network, name = _network(request), request.subject("--network")
    parts = ["<range start='{}' end='{}'/>".format(*network.dhcp_range)] if network.dhcp_range else []
    for host in network.reservations:
        parts.append(f"<host {' '.join(f'{key}={escape(text)!r}' for key, text in host._asdict().items() if text)}/>")
    dhcp = f"<dhcp>{''.join(parts)}</dhcp>" if parts else ""
    own, bridge = ip_interface(network.address), f"virbr{list(request.hypervisor.networks).index(name)}"
    return (
        f"<network><name>{escape(name)}</name><forward mode='nat'/><bridge name='{bridge}'/>"
        f"<ip address='{own.ip}' prefix='{own.network.prefixlen}'>{dhcp}</ip></network>"
    )


def _net_update(request: Request) -> None:
    """Add or delete a DHCP host. No two hosts can share an address, a MAC address or a name."""
    name, verb, section, xml = request.words
    if section != "ip-dhcp-host" or verb not in {"add", "delete"}:
        raise NotImplementedError(f"virsh net-update {verb} {section}")
    network, host = _network(request), Reservation(**ElementTree.fromstring(xml).attrib)  # noqa: S314
    if "--live" in request.options and not network.is_active:
        raise LibvirtError("Requested operation is not valid: network is not running")
    equal = {one: [own == other for own, other in zip(host, one, strict=True) if own] for one in network.reservations}
    if verb == "add":
        if any(map(any, equal.values())):
            raise LibvirtError(f"Requested operation is not valid: there is an existing dhcp host entry in '{name}'")
        network.reservations.append(host)
    elif found := [one for one in equal if all(equal[one])]:
        network.reservations.remove(found[0])
    else:
        raise LibvirtError(f"Requested operation is not valid: couldn't locate a matching dhcp host entry in '{name}'")


def _net_start(request: Request) -> None:
    if _network(request).is_active:
        raise LibvirtError("Requested operation is not valid: network is already active")
    _network(request).is_active = True


def _net_autostart(request: Request) -> None:
    _network(request).autostart = "--disable" not in request.options


def _iface_mac(request: Request) -> str:
    if (name := request.subject("--interface")) not in request.hypervisor.bridges:
        raise LibvirtError(f"Interface not found: couldn't find interface named '{name}'")
    return "52:54:00:ff:ff:ff"


COMMANDS: Commands = {
    "net-list": _net_list,
    "net-info": _net_info,
    "net-dumpxml": _net_dumpxml,
    "net-dhcp-leases": lambda request: _network(request) and None,  # no guest uses DHCP
    "net-update": _net_update,
    "net-start": _net_start,
    "net-autostart": _net_autostart,
    "net-destroy": lambda request: request.hypervisor.stop_network(request.subject("--network")),
    "iface-mac": _iface_mac,
}
