"""The network configuration of a VM."""

from typing import Any

import yaml

from etcd_cluster.components.hosts.libvirt.cloud_init import Interface, network_config


def network(address: str, gateway: str | None) -> dict[str, Any]:
    interface = Interface(mac="52:54:00:77:00:11", address=address, gateway=gateway, nameservers=())
    ethernet: dict[str, Any] = yaml.safe_load(network_config(interface))["ethernets"]["eth0"]
    return {key: value for key, value in ethernet.items() if key in {"addresses", "routes", "gateway6"}}


def test_the_default_route_has_the_address_family_of_the_gateway() -> None:
    assert network("192.0.2.11/24", "192.0.2.1") == {
        "addresses": ["192.0.2.11/24"],
        "routes": [{"to": "0.0.0.0/0", "via": "192.0.2.1"}],
    }
    assert network("2001:db8::11/64", "2001:db8::1") == {"addresses": ["2001:db8::11/64"], "gateway6": "2001:db8::1"}
