"""The resources of pulumi-libvirt 0.5.4, which bridges terraform-provider-libvirt 0.8.1."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from html import unescape
from pathlib import Path
from string import ascii_lowercase
from typing import Any, ClassVar, Self
from uuid import NAMESPACE_URL, uuid5

from tests.simulated_libvirt.files import probe
from tests.simulated_libvirt.hypervisor import Guests, Hypervisor
from tests.simulated_libvirt.objects import Domain, LibvirtError
from tests.simulated_pulumi.providers import Change, OperationFailedError, Provider
from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, differs_at, plain


def libvirt_providers(hypervisors: Mapping[str, Hypervisor], guests: Guests) -> dict[str, Provider]:
    """Return the providers for these hypervisors, by the type of resource. Any other URI is unreachable."""
    return {
        "libvirt:index/volume:Volume": Volumes(hypervisors, guests),
        "libvirt:index/domain:Domain": Domains(hypervisors, guests),
    }


@dataclass
class Bridged(Provider):
    """A Terraform resource. It compares the inputs with the recorded outputs, so it sees what a refresh found."""

    hypervisors: Mapping[str, Hypervisor]
    guests: Guests
    uri: str = ""
    deletes_first = True  # because the resources have explicit names
    defaults: ClassVar[Properties] = {}
    computed: ClassVar[tuple[str, ...]] = ()  # these keep their value if they are not set
    updated_by: ClassVar[tuple[str, ...]] = ()

    def configured(self, configuration: Properties) -> Self:
        return replace(self, uri=configuration["uri"])

    def check(self) -> None:
        if self.uri not in self.hypervisors or not self.hypervisors[self.uri].is_reachable:
            raise OperationFailedError(f"failed to connect: dial {self.uri}: no route to host")

    def diff(self, old: Resource, inputs: Properties) -> Change:
        planned = self._planned(old, inputs, old.ignore_changes)
        if differs_at((*self.replaced_by, *old.replace_on_changes), old.outputs, planned):
            return Change.REPLACE
        return Change.UPDATE if differs_at(self.updated_by, old.outputs, planned) else Change.NONE

    def predict(self, old: Resource | None, new: Resource) -> Properties:
        if old is None:
            return self.defaults | new.inputs
        return self._planned(old, new.inputs, new.ignore_changes) | {"id": old.id}

    def _planned(self, old: Resource, inputs: Properties, ignored: tuple[str, ...]) -> Properties:
        def recorded(keys: tuple[str, ...]) -> Properties:
            return {key: old.outputs.get(key) for key in keys}

        return self.defaults | recorded(self.computed) | inputs | recorded(ignored)

    @contextmanager
    def _connected(self, failure: str) -> Iterator[Hypervisor]:
        """Yield the hypervisor, and report an error of libvirt or of a local file after the text `failure`."""
        self.check()
        try:
            yield self.hypervisors[self.uri]
        except (LibvirtError, OSError) as error:
            raise OperationFailedError(f"{failure}: {error}") from None


class Volumes(Bridged):
    """`libvirt.Volume`. Its ID is its path, and every change replaces it."""

    defaults: ClassVar = {"pool": "default"}
    computed = ("size", "format")
    replaced_by = ("name", "pool", "source", "size", "format", "baseVolumeId", "xml")

    def create(self, new: Resource) -> Properties:
        """Create the volume, or adopt the one with its name. A source is uploaded in both cases."""
        inputs = self.defaults | plain(new.inputs)
        size, base = int(inputs.get("size", 0)), inputs.get("baseVolumeId", "")
        with self._connected("error creating libvirt volume") as hypervisor:
            hypervisor.active_pool(inputs["pool"])  # the real provider fails after waiting for 20 minutes
            content = Path(inputs["source"]).read_bytes() if "source" in inputs else None
            if base:
                size = size or hypervisor.volume(base).capacity
                if size < hypervisor.volume(base).capacity:
                    raise LibvirtError("'size' is smaller than the backing store")
            mode = _in_stylesheet(inputs, r'permissions/mode/text\(\)">(\d+)<') or "644"
            volume = hypervisor.create_volume(
                inputs["pool"], inputs["name"], size, format=inputs.get("format", "qcow2"), backing=base, mode=mode
            )
        if content is not None:
            volume.content = content
            volume.format, volume.capacity = probe(content)
        return inputs | {"id": volume.path, "size": volume.capacity, "format": volume.format}

    def read(self, old: Resource) -> Properties | None:
        """Return the volume's outputs. If libvirt does not find it, start its pool first."""
        with self._connected("error retrieving pool for volume") as hypervisor:
            if not hypervisor.has_volume(old.id):
                hypervisor.pool(old.outputs["pool"]).is_active = True
            volume = hypervisor.volumes.get(old.id)
        return volume and old.outputs | {"size": volume.capacity, "format": volume.format}

    def delete(self, old: Resource) -> None:
        """Delete the volume. One in an inactive pool counts as already deleted, so its file stays."""
        with self._connected("can't delete volume") as hypervisor:
            if hypervisor.has_volume(old.id):
                hypervisor.delete_volume(old.id, self.guests)


class Domains(Bridged):
    """`libvirt.Domain`. Its ID is its UUID."""

    defaults: ClassVar = {"vcpu": 1, "memory": 512, "type": "kvm", "running": True, "kernel": "", "initrd": ""}
    computed = ("autostart", "cpu")
    replaced_by = (
        *("name", "description", "vcpu", "memory", "type", "cpu", "disks[*].volumeId"),
        *("graphics", "consoles", "cmdlines", "xml"),
    )
    updated_by = (
        *("running", "autostart", "cloudinit", "kernel", "initrd"),
        *(f"networkInterfaces[*].{key}" for key in ("mac", "networkName", "bridge")),
    )

    def _planned(self, old: Resource, inputs: Properties, ignored: tuple[str, ...]) -> Properties:
        planned = super()._planned(old, inputs, ignored)
        interfaces = [{"networkName": "", "bridge": ""} | one for one in planned["networkInterfaces"]]
        return planned | {"networkInterfaces": interfaces}

    def create(self, new: Resource) -> Properties:
        """Define and start the domain. If the start fails, it stays defined, but Pulumi does not record it."""
        inputs = self.defaults | plain(new.inputs)
        with self._connected("error defining libvirt domain") as hypervisor:
            hypervisor.define(domain := self._definition(inputs, hypervisor))
        with self._connected("error creating libvirt domain") as hypervisor:
            hypervisor.start(domain.uuid, self.guests)
        return inputs | _domain_outputs(domain)

    def update(self, old: Resource, new: Resource) -> Properties:
        """Start the domain unless it runs, and apply its seed and autostart. Other changes are only recorded."""
        outputs = plain(self.predict(old, new))
        with self._connected("error retrieving libvirt domain by update") as hypervisor:
            domain = hypervisor.domain(old.id)
        with self._connected("error creating libvirt domain") as hypervisor:
            if domain.state != "running":
                hypervisor.start(domain.uuid, self.guests)
            if outputs.get("cloudinit") != old.outputs.get("cloudinit"):
                domain.seed = _seed(outputs, hypervisor)
        if outputs["autostart"] != old.outputs["autostart"]:
            domain.autostart = outputs["autostart"]
        return outputs

    def read(self, old: Resource) -> Properties | None:
        """Return the domain's outputs. This fails if libvirt does not find the volume of one of its disks."""
        with self._connected("error retrieving volume for disk") as hypervisor:
            domain = next((one for one in hypervisor.domains.values() if one.uuid == old.id), None)
            for path in domain.disks.values() if domain else ():
                hypervisor.volume(path)
        return domain and old.outputs | _domain_outputs(domain)

    def delete(self, old: Resource) -> None:
        """Cut the power, and undefine the domain with its snapshots. This fails if the domain is already gone."""
        with self._connected("error retrieving libvirt domain by delete") as hypervisor:
            domain = hypervisor.domain(old.id)
        with self._connected("couldn't undefine libvirt domain with flags") as hypervisor:
            if domain.state in {"running", "paused"}:
                hypervisor.shut_off(domain.uuid, self.guests)
            hypervisor.undefine(domain.uuid)

    def _definition(self, inputs: Properties, hypervisor: Hypervisor) -> Domain:
        [interface] = inputs["networkInterfaces"]
        paths = [hypervisor.volume(disk["volumeId"]).path for disk in inputs["disks"]]
        if network := interface.get("networkName", ""):
            hypervisor.network(network)
        return Domain(
            uuid=str(uuid5(NAMESPACE_URL, f"{self.uri}#{hypervisor.defined}")),
            **{key: inputs[key] for key in ("name", "type", "kernel", "initrd")},
            description=inputs.get("description", ""),
            memory=int(inputs["memory"]),
            vcpu=int(inputs["vcpu"]),
            disks={f"vd{letter}": path for letter, path in zip(ascii_lowercase, paths, strict=False)},
            seed=_seed(inputs, hypervisor),
            mac=interface["mac"].lower(),
            network=network,
            bridge=interface.get("bridge", ""),
            autostart=inputs.get("autostart", False),
            console_log=_in_stylesheet(inputs, r'<log file="(.*?)"'),
        )


def _domain_outputs(domain: Domain) -> dict[str, Any]:
    return {
        **{key: getattr(domain, key) for key in ("name", "description", "memory", "vcpu", "autostart")},
        "id": domain.uuid,
        "running": domain.state == "running",
        "kernel": domain.kernel,
        "initrd": domain.initrd,
        "disks": [{"volumeId": path} for path in domain.disks.values()],
        "networkInterfaces": [{"mac": domain.mac.upper(), "networkName": domain.network, "bridge": domain.bridge}],
    }


def _seed(inputs: Properties, hypervisor: Hypervisor) -> str:
    """Return the path in `cloudinit`, which has the form KEY;SUFFIX."""
    return hypervisor.volume(inputs["cloudinit"].partition(";")[0]).path if inputs.get("cloudinit") else ""


def _in_stylesheet(inputs: Properties, pattern: str) -> str:
    """Return the group of `pattern` in the resource's XSLT, or "". The stylesheet is not run."""
    match = re.search(pattern, inputs.get("xml", {}).get("xslt", ""))
    return unescape(match[1]) if match else ""
