"""What libvirt reports of a simulated VM."""

from xml.etree.ElementTree import fromstring

from etcd_cluster.hypervisors import live
from etcd_cluster.stack.vms import RecordedDomain, RecordedVolume


def live_vm(name: str, state: str, file: str = "") -> live.LiveVm:
    """Return the VM of a member. Its data disk is `file`, or else its own volume."""
    data = RecordedVolume("data", "default", f"c-{name}-data")
    names = {"member": name, "hypervisor": "h", "uri": "test:///default", "uuid": "1", "name": f"c-{name}"}
    recorded = RecordedDomain(**names, volumes=(data,), uploads=(), memory=1, vcpus=1, mac="", network="", bridge="br0")
    path = f"/pool/{data.name}"
    disk = f'<source file="{file or path}"/><target dev="vdb"/>'
    xml = f"<domain><devices><disk>{disk}</disk></devices></domain>"
    return live.LiveVm(
        recorded=recorded,
        current=None if state == "undefined" else fromstring(xml),  # noqa: S314
        stored=None,
        state=state,
        reason="unknown",
        is_persistent=True,
        has_saved_memory=False,
        snapshots=(),
        paths={data: path},
        pool_volumes=(),
        deleted_uploads=(),
        data_size=1,
        is_pool_active=True,
        is_network_active=True,
    )
