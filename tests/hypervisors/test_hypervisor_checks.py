"""Warnings, and when the preflight of hypervisors is silent.

tests/engine/hypervisors/test_libvirt.py has each refusal.
"""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.hypervisors.console import console_text
from etcd_cluster.hypervisors.facts import parse_network, parse_pool, parse_version
from etcd_cluster.hypervisors.plugin_checks import check_plugin
from etcd_cluster.hypervisors.reservations import own_reservation, update_commands
from etcd_cluster.hypervisors.work import HypervisorWork
from tests.components.stacks import VIRTUAL, existing, virtual
from tests.hypervisors.readings import (
    BRIDGE,
    BY_HAND,
    FACTS,
    GIB,
    HV,
    MAC,
    OF_OTHER_STACK,
    OWN,
    REBUILT,
    REMOTE,
    findings,
    network,
    with_network,
    with_space,
)


@pytest.mark.parametrize(
    ("keys", "facts", "of_new", "of_rebuilt"),
    [
        ({}, {}, "", ""),
        ({}, with_network(OWN), "", ""),
        ({}, with_network(BY_HAND), "", ""),
        ({}, with_network(OF_OTHER_STACK), "error address", "warning address"),
        ({}, with_space(GIB), "warning pool", ""),
        ({}, with_space(0), "error pool", ""),
        ({}, {"pools": {}}, "error pool", "error pool"),
        ({}, {"available_memory": GIB}, "warning memory", ""),
        ({"gateway": "192.0.2.2"}, {}, "warning network", ""),
        ({"nameservers": []}, {}, "warning image", ""),
        ({"uri": "qemu:///session?socket=/run/user/1000/libvirt/libvirt-sock"}, {}, "", ""),
        ({"uri": REMOTE}, {}, "error nat", ""),
        ({"uri": REMOTE}, with_network("", "route"), "", ""),
        ({"uri": REMOTE, "proxy_command": "nc %h %p"}, {}, "", ""),
        (BRIDGE, {"bridges": {"br0": True}}, "", ""),
        (BRIDGE, {"bridges": {"br0": False}}, "error network", "warning network"),
        (BRIDGE, {}, "warning network", ""),
    ],
)
def test_a_repair_is_refused_only_if_it_must_fail(keys, facts, of_new: str, of_rebuilt: str) -> None:
    assert (findings(keys, facts), findings(keys, facts, REBUILT)) == (of_new, of_rebuilt)
    assert findings(keys, facts, replace(REBUILT, domain=False)) == ""


def test_members_outside_of_a_nat_network_are_named_unless_the_cluster_has_them() -> None:
    members = virtual("m1", "m2", "m3")
    members["m3"]["hypervisor"] = "far"
    apart = {"members": members, "hypervisors": {"hv": HV, "far": HV | {"uri": REMOTE, "proxy_command": "nc %h %p"}}}
    assert findings({}, {}, **apart) == "error nat, error nat"
    assert findings({}, {}, REBUILT, **apart) == ""
    assert findings({}, {}, **apart, preflight={"skip": ["nat"]}) == ""
    assert findings({}, {}, members=virtual("m1") | existing("m2", "m3")) == "warning nat"


@pytest.mark.parametrize("start", [b"", b"KDMV", b"conectix", b"vhdxfile"], ids=["raw", "VMDK", "VHD", "VHDX"])
def test_another_disk_format_is_an_error_only_for_a_new_root_volume(tmp_path, start: bytes) -> None:
    (tmp_path / "image").write_bytes(start + bytes(512))
    image = VIRTUAL["image"] | {"source": str(tmp_path / "image")}
    assert findings({}, {}, image=image) == findings({}, {}, REBUILT, image=image) == "error image"
    assert findings({}, {}, replace(REBUILT, root_volume=False), image=image) == ""


@pytest.mark.parametrize(
    ("uri", "error", "advice"),
    [
        ("qemu:///system", "no such file or directory", "virtproxyd.socket"),
        ("qemu:///session", "no such file or directory", "?socket=PATH"),
        ("qemu+ssh://me@hv1/system", "failed to connect to libvirt on the remote host", "virtproxyd.socket"),
        ("qemu+ssh://me@hv1/session", "failed to connect to libvirt on the remote host", "?socket=PATH"),
        ("qemu+ssh://me@hv1/session", "", "?socket=PATH"),
        ("qemu+ssh://me@hv1/session", "unable to authenticate", "SSH agent"),
    ],
)
def test_the_advice_for_the_socket_fits_the_daemon(uri: str, error: str, advice: str) -> None:
    spec = parse(VIRTUAL | {"members": virtual("m1"), "hypervisors": {"hv": HV | {"uri": uri}}})
    [finding] = check_plugin(HypervisorWork(name="hv", cluster=spec, facts=FACTS, vms={}, prefix=""), error)
    assert advice in finding.text_with_fix


def test_an_image_with_nftables_needs_no_name_servers(tmp_path) -> None:
    (tmp_path / "image").write_bytes(b"QFI\xfb" + bytes(100) + b"libnftables.so.1\0")
    assert findings({"nameservers": []}, {}, image=VIRTUAL["image"] | {"source": str(tmp_path / "image")}) == ""


@pytest.mark.parametrize(
    ("hosts", "to_reserve", "to_free"),
    [
        ("", ["add"], []),
        (OWN, [], ["delete"]),
        (OWN.replace(".11", ".12"), ["delete", "add"], ["delete"]),
        (OWN.replace(":01", ":02"), ["delete", "add"], ["delete"]),
        (BY_HAND, [], []),
        (OF_OTHER_STACK, ["add"], []),
    ],
)
def test_only_the_own_reservation_is_ever_deleted(hosts: str, to_reserve: list, to_free: list) -> None:
    own = own_reservation("c-abcd1234", "m1", ip_address("192.0.2.11"), MAC)
    for keeps, verbs in ((True, to_reserve), (False, to_free)):
        assert [command[2] for command in update_commands(network(hosts), own, keeps=keeps)] == verbs


def test_a_console_is_cut_to_its_end_and_cannot_control_the_terminal() -> None:
    text = console_text("early\n" + "line\r\n\n" * 20 + "[\x1b[0;31mFAILED\x1b[0m] sshd\x07\r\n")
    assert text == "Its console ends with:" + "\n  line" * 14 + "\n  [FAILED] sshd"
    assert "the image does not boot" in console_text("\r\n")


def with_xml(parts: str) -> dict:
    xml = f"<network><name>default</name>{parts}</network>"
    return {"networks": {"default": parse_network("Active: yes\nPersistent: yes", xml, "")}}


@pytest.mark.parametrize(
    ("parts", "on_the_hypervisor", "from_elsewhere"),
    [
        ("<forward mode='route'/><ip address='192.0.2.1'/>", "", ""),
        ("<forward mode='open'/><ip address='192.0.2.1'/>", "", ""),
        ("<ip address='192.0.2.1'/>", "", "error nat"),
        ("", "error network", "error nat"),
        ("<forward mode='bridge'/><bridge name='br0'/><virtualport type='openvswitch'/>", "", ""),
        ("<forward mode='bridge'/><bridge name='br0'/><port isolated='yes'/>", "error network", "error network"),
        ("<forward mode='bridge' dev='eth0'/>", "error network", ""),
        ("<forward mode='private' dev='eth0'/>", "error network, error network", "error network"),
        ("<forward mode='vepa' dev='eth0'/>", "error network, warning network", "warning network"),
        ("<forward mode='passthrough' dev='eth0'/>", "error network, warning network", "warning network"),
        ("<forward mode='hostdev'><pf dev='eth0'/></forward>", "error network, warning network", "warning network"),
    ],
)
def test_each_kind_of_network_works_or_is_reported(parts, on_the_hypervisor, from_elsewhere) -> None:
    three = {"members": virtual("m1", "m2", "m3"), "machine": {"memory": "2GiB"}}
    assert findings({}, with_xml(parts), **three) == on_the_hypervisor
    assert findings({"uri": REMOTE}, with_xml(parts), **three) == from_elsewhere
    assert findings({}, with_xml(parts), REBUILT, **three) == ""


@pytest.mark.parametrize(
    ("accelerator", "version", "found"),
    [
        ("qemu", "7.0.0", "error programs"),
        ("qemu", "7.1.0", ""),
        ("qemu", "10.0.0", ""),
        ("qemu", "", ""),
        ("kvm", "6.0.0", ""),
    ],
)
def test_emulation_needs_a_libvirt_with_the_cpu_mode_maximum(accelerator: str, version: str, found: str) -> None:
    printed = f"Using library: libvirt 9.0.0\nRunning against daemon: {version}"
    facts = {"version": parse_version(printed), "accelerators": frozenset({"kvm", "qemu"})}
    assert findings({"accelerator": accelerator}, facts) == found


@pytest.mark.parametrize(("autostart", "expected"), [("yes", ""), ("no", "warning pool, warning network")])
def test_a_pool_or_network_that_does_not_start_at_boot_is_a_warning(autostart: str, expected: str) -> None:
    info = f"State: running\nActive: yes\nPersistent: yes\nAutostart: {autostart}\nAvailable: {9 * GIB}"
    parsed = parse_network(info, "<network><name>default</name><forward/><ip address='192.0.2.1'/></network>", "")
    assert findings({}, {"pools": {"default": parse_pool(info)}, "networks": {"default": parsed}}) == expected
