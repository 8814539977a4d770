"""One hypervisor: its provider, and the base volumes that its VMs share."""

import asyncio
from dataclasses import dataclass

import pulumi
import pulumi_libvirt as libvirt

from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.libvirt import image
from etcd_cluster.components.hosts.libvirt.uploads import volume_source
from etcd_cluster.components.hosts.logins import vm_jump_login
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.hypervisors.images import local_path
from etcd_cluster.stack.vms import SHORT, VOLUME, uploads_of


@dataclass(frozen=True, kw_only=True)
class BaseVolumes:
    """The IDs of the volumes that VMs boot from: the image, and an optional kernel and initrd."""

    image: pulumi.Output[str]
    kernel: pulumi.Output[str] | None
    initrd: pulumi.Output[str] | None
    cmdlines: list[dict[str, str]] | None


class Hypervisor(Component):
    """A libvirt connection, and one base volume for each file of the image."""

    provider: libvirt.Provider
    base: BaseVolumes
    last_stored: list[pulumi.Resource]  # the next volume waits for these

    def __init__(
        self,
        key: str,
        late: LateSpec,
        state: RecordedState,
        *,
        prefix: pulumi.Output[str],
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        name = f"{late.spec.name}-{key}"
        spec, source = late.spec.hypervisors[key], late.spec.vm_image
        super().__init__("etcd:hosts:Hypervisor", name, opts)
        self.name = name
        self.spec = spec
        self.prefix = prefix
        self.jump = vm_jump_login(late, key)
        self.console_turn = asyncio.Lock()
        self._cluster = late.spec
        self._state = state
        self.provider = libvirt.Provider(name, uri=spec.uri, opts=self.child())
        self.last_stored = []
        disk = self._store_file("image", source.source, source.checksum, "qcow2")
        kernel = initrd = None
        if source.kernel:
            kernel = self._store_file("kernel", source.kernel, source.kernel_checksum)
        if source.initrd:
            initrd = self._store_file("initrd", source.initrd, source.initrd_checksum)
        self.base = BaseVolumes(image=disk, kernel=kernel, initrd=initrd, cmdlines=source.cmdlines)
        self.register_outputs({"uri": spec.uri})

    def _store_file(
        self, kind: str, source: str, sha256: str, volume_format: str = "raw"
    ) -> pulumi.Output[str]:
        """Create the libvirt volume for a VM image, kernel or initrd, and return its ID."""
        # Each image gets its own resource, because a replacement would first delete all VMs
        # that use it. A new source for the same image is ignored. The volume's name contains
        # the name of the hypervisor, because the provider adopts an existing volume, and one of two
        # resources would delete the volume of the other.
        name = f"{self.name}-{kind}-{sha256[:SHORT]}"
        file = volume_source(self._state.resources, name, local_path(source, sha256))
        copies = list(image.stored_copies(self._cluster, self._state, kind, sha256))
        volume = libvirt.Volume(
            name,
            name=pulumi.Output.concat(self.prefix, f"-{self.name}-{sha256[:SHORT]}"),
            pool=self.spec.pool,
            source=file.path,
            format=volume_format,
            opts=self.child(
                provider=self.provider,
                delete_before_replace=True,
                ignore_changes=[*file.ignored, "name"],
                hooks=image.image_hooks(self.spec.uri, source, sha256, copies, self._cluster),
            ),
        )
        self.last_stored.append(volume)
        volume_id: pulumi.Output[str] = volume.id
        if previous := self._deleted_id(name, sha256):
            # The ID of a new volume is unknown in a preview, which would then rebuild every VM.
            return volume.urn.apply(lambda _: previous)
        return volume_id

    def _deleted_id(self, name: str, sha256: str) -> str:
        """Return the ID of a base volume that VMs still use although a refresh found it deleted."""
        state = self._state
        if state.recorded(VOLUME, name.removeprefix(state.cluster)).urn:
            return ""
        used = (
            upload
            for member in self._cluster.vm_members
            if state.recorded(VOLUME, f"-{member}-root").outputs.get("pool") == self.spec.pool
            for upload in uploads_of(member, state.resources, state.cluster)
        )
        return next((one for one in used if one.endswith(f"-{self.name}-{sha256[:SHORT]}")), "")
