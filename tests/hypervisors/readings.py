"""A hypervisor as the preflight reads it, and the findings for variations of it."""

from dataclasses import replace

from etcd_cluster.config.parse import parse
from etcd_cluster.hypervisors.facts import HypervisorFacts, StoragePool, parse_network
from etcd_cluster.hypervisors.preflight import evaluate_readings
from etcd_cluster.hypervisors.work import VmWork
from tests.components.stacks import VIRTUAL, virtual

GIB = 1 << 30
REMOTE = "qemu+ssh://root@hv1.example/system"
HV = VIRTUAL["hypervisors"]["hv"] | {"gateway": "192.0.2.1", "nameservers": ["192.0.2.1"]}
MAC = "52:54:00:00:00:01"
OWN = f"<host mac='{MAC}' name='etcd-abcd1234-m1' ip='192.0.2.11'/>"
BY_HAND = f"<host mac='{MAC}' name='etcd1' ip='192.0.2.11'/>"
OF_OTHER_STACK = OWN.replace("abcd", "ffff")
NEW = VmWork()
REBUILT = VmWork(image=False, data_volume=False, freed_memory=4096, is_established=True)
BRIDGE = {"network": None, "bridge": "br0"}


def network(hosts: str = "", mode: str = "nat"):
    dhcp = f"<dhcp><range start='192.0.2.2' end='192.0.2.254'/>{hosts}</dhcp>"
    xml = f"<network><name>default</name><forward mode='{mode}'/><ip address='192.0.2.1'>{dhcp}</ip></network>"
    return parse_network("Active: yes\nPersistent: yes", xml, "")


def with_network(*arguments: str) -> dict:
    return {"networks": {"default": network(*arguments)}}


def with_space(free: int) -> dict:
    return {"pools": {"default": StoragePool(is_active=True, free=free)}}


FACTS = HypervisorFacts(
    architecture="x86_64",
    accelerators=frozenset({"kvm"}),
    memory=16 * GIB,
    available_memory=8 * GIB,
    **with_space(9 * GIB),
    **with_network(),
)


def findings(keys: dict, facts: dict, work: VmWork = NEW, **more) -> str:
    spec = parse(VIRTUAL | {"members": virtual("m1"), "hypervisors": {"hv": HV | keys}} | more)
    readings = {one.uri: replace(FACTS, **facts) for one in spec.hypervisors.values()}
    report = evaluate_readings(
        spec, dict.fromkeys(spec.vm_members, work), readings, dict.fromkeys(readings, ""), "c-abcd1234"
    )
    return ", ".join(f"{one.level} {one.check}" for one in report.findings)
