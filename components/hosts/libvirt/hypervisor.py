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
    """The volume IDs that VMs start from. Without a kernel, the image has a boot loader."""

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
        self.name = name
        self.spec = spec
        self.prefix = prefix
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
        """Creates the volume for a file of the image. Returns its ID."""
        # Another image is another resource: a replacement of this one would first delete all VMs
        # that use it. So another source of the same image is ignored. The name of the volume has
        # the name of the hypervisor, because the provider adopts an existing volume, and one of two
        # resources would delete the volume of the other.
        volume = libvirt.Volume(
            f"{self.name}-{kind}-{sha256[:SHORT]}",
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
        self.last_stored.append(volume)
        volume_id: pulumi.Output[str] = volume.id
        return volume_id
