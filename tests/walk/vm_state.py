"""What the configuration and the state of a simulated stack have of VMs."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple


class Hardware(NamedTuple):
    """The keys that all VMs share."""

    image: int = 1  # another one replaces the root volumes
    memory: int = 1  # another size replaces only the domains


@dataclass
class RecordedVm:
    """The resources that only a member on a VM has. Its data volume exists for as long as this record."""

    root: tuple[int, int] | None = None  # the image and the `rebuild` of its root volume
    domain: str = ""  # its ID, which is the identity of the machine
    deleted_domain: str = ""  # deleted by Pulumi for a replacement that does not exist yet
    memory: int = 0
    prepared: str = ""  # the domain in the triggers of `shutdown`, the preflight and `install`
    guarded: str = ""  # the domain in the output of `guard`
    joined: str = ""  # the domain in the output of the membership
    is_protected: bool = False  # its data volume
    is_unprotected_by_hand: bool = False
    joined_root: tuple[int, int] | None = None  # the trigger of the membership

    def is_urgent(self, rebuild: int) -> bool:
        """As `urgent_vms` reads it from the state, which keeps a domain that was deleted for its replacement."""
        is_rebuilt = self.joined_root is not None and self.joined_root[1] != rebuild
        return bool(self.guarded) and (is_rebuilt or self.guarded != (self.domain or self.deleted_domain))

    @property
    def state(self) -> tuple[object, ...]:
        """The same without IDs, which only count up."""
        current = (one == self.domain for one in ("", self.prepared, self.guarded, self.joined))
        return self.root, self.memory, self.joined_root, self.is_protected, bool(self.deleted_domain), *current


def exported_vms(vms: dict[str, RecordedVm]) -> list[dict[str, str]]:
    """Their part of `pulumi stack export`."""
    ids = {f"volume:Volume::c-{name}-data": f"/pool/{name}-data" for name in vms}
    ids |= {f"domain:Domain::c-{name}-domain": vm.domain for name, vm in vms.items() if vm.domain}
    urns = {f"libvirt:index/{name}": one for name, one in ids.items()}
    return [{"urn": urn, "type": urn.rpartition("::")[0], "id": one} for urn, one in urns.items()]


def written_vms(names: Iterable[str]) -> dict[str, Any]:
    """Their keys in the file of the stack."""
    members = {
        name: {
            "kind": "libvirt",
            "hypervisor": "h",
            "address": f"192.0.2.{name[1:]}",
            "mac": f"52:54:00:00:00:0{name[1:]}",
        }
        for name in names
    }
    return {
        "members": members,
        "hypervisors": {
            "h": {"uri": "qemu:///system", "bridge": "br0", "subnet": "192.0.2.0/24", "gateway": "192.0.2.254"}
        },
        "image": {"source": "https://example.org/image.qcow2", "sha256": "b" * 64},
    }
