"""One hypervisor: its provider, and the base volumes that its VMs share."""

from dataclasses import dataclass

import pulumi
import pulumi_libvirt as libvirt

from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.libvirt import image
from etcd_cluster.config.spec import HypervisorSpec, ImageSpec

SHORT = 12  # hex digits of a checksum in a volume's name


@dataclass(frozen=True, kw_only=True)
class BaseVolumes:
    """The volume IDs that VMs on one hypervisor start from. Without a kernel, the image has a boot loader."""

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
        name: str,
        spec: HypervisorSpec,
        source: ImageSpec,
        *,
        prefix: pulumi.Input[str],
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:hosts:Hypervisor", name, opts)
        self.name, self.spec = name, spec
        self.prefix = prefix
        self.provider = libvirt.Provider(name, uri=spec.uri, opts=self.child())
        disk = self._volume(f"{name}-image", source.source, source.checksum, "qcow2")
        kernel = (
            self._volume(f"{name}-kernel", source.kernel, source.kernel_checksum)
            if source.kernel
            else None
        )
        initrd = (
            self._volume(f"{name}-initrd", source.initrd, source.initrd_checksum)
            if source.initrd
            else None
        )
        self.base = BaseVolumes(
            image=disk.id,
            kernel=kernel.id if kernel else None,
            initrd=initrd.id if initrd else None,
            cmdlines=source.cmdlines,
        )
        self.last_stored = [volume for volume in (disk, kernel, initrd) if volume]
        self.register_outputs({"uri": spec.uri})

    def _volume(
        self, name: str, source: str, sha256: str, volume_format: str = "raw"
    ) -> libvirt.Volume:
        # Another image is another resource: a replacement of this one would first delete all VMs that use it. So
        # another source of the same image is ignored. The name of the volume has the name of the hypervisor, because
        # the provider adopts an existing volume, and one of two resources would delete the volume of the other.
        return libvirt.Volume(
            f"{name}-{sha256[:SHORT]}",
            name=pulumi.Output.concat(self.prefix, f"-{self.name}-{sha256[:SHORT]}"),
            pool=self.spec.pool,
            source=str(image.local_path(source, sha256)),
            format=volume_format,
            opts=self.child(
                provider=self.provider,
                delete_before_replace=True,
                ignore_changes=["source", "name"],
                hooks=image.image_hooks(source, sha256),
            ),
        )
