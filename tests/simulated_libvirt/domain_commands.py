"""The commands of virsh for domains."""

from html import escape

from tests.simulated_libvirt.objects import GIB, Domain, LibvirtError
from tests.simulated_libvirt.request import Commands, Request, fields


def _domain(request: Request) -> Domain:
    return request.hypervisor.domain(request.words[0])


def _list(request: Request) -> str:
    found = [one for one in request.hypervisor.domains.values() if one.is_active or "--all" in request.options]
    [column] = {"--uuid", "--name"}.intersection(request.options)
    return "\n".join(getattr(one, column.removeprefix("--")) for one in found)


def _interface(domain: Domain) -> tuple[str, str]:
    return ("network", domain.network) if domain.network else ("bridge", domain.bridge)


def _sources(chain: list[str]) -> str:
    backing = f"<backingStore type='file'>{_sources(chain[1:])}</backingStore>" if chain[1:] else ""
    return f"<source file='{escape(chain[0])}'/>{backing}"


def _dumpxml(request: Request) -> str:
    """Return the domain's XML. Only that of an active domain shows backing files."""
    domain = _domain(request)
    depth = None if domain.is_active and "--inactive" not in request.options else 1
    devices = [
        f"<disk type='file' device='disk'>{_sources(request.hypervisor.chain(path)[:depth])}"
        f"<target dev='{target}' bus='virtio'/></disk>"
        for target, path in domain.disks.items()
    ]
    if domain.seed:
        target = "<target dev='hdd' bus='ide'/><serial>cloudinit</serial>"
        devices.append(f"<disk type='file' device='cdrom'>{_sources([domain.seed])}{target}</disk>")
    kind, source = _interface(domain)
    devices.append(f"<interface type='{kind}'><mac address='{domain.mac}'/><source {kind}='{source}'/></interface>")
    return (
        f"<domain type='{domain.type}'><name>{escape(domain.name)}</name><uuid>{domain.uuid}</uuid>"
        f"<description>{escape(domain.description)}</description><memory unit='KiB'>{domain.memory * 1024}</memory>"
        f"<vcpu>{domain.vcpu}</vcpu><os><type>hvm</type></os><devices>{''.join(devices)}</devices></domain>"
    )


def _dominfo(request: Request) -> str:
    domain = _domain(request)
    return fields(
        {
            "Name": domain.name,
            "UUID": domain.uuid,
            "State": domain.state,
            "Persistent": domain.is_persistent,
            "Autostart": "enable" if domain.autostart else "disable",
            "Managed save": domain.has_saved_memory,
        }
    )


def _domstate(request: Request) -> str:
    domain = _domain(request)
    return f"{domain.state} ({domain.reason})" if "--reason" in request.options else domain.state


def _domiflist(request: Request) -> str:
    domain = _domain(request)
    return "   ".join([" -", *_interface(domain), "virtio", domain.mac])


def _shutdown(request: Request) -> None:
    """Shut the guest down at once. One that does not run cannot react."""
    if _domain(request).state != "running":
        raise LibvirtError("Requested operation is not valid: domain is not running")
    request.hypervisor.shut_off(request.words[0], request.guests, "shutdown")


def _managedsave(request: Request) -> None:
    domain = _domain(request)
    request.hypervisor.shut_off(domain.name, request.guests, "saved")
    domain.has_saved_memory = True


def _undefine(request: Request) -> None:
    domain = _domain(request)
    if domain.has_saved_memory and "--managed-save" not in request.options:
        raise LibvirtError("Refusing to undefine while domain managed save image exists")
    if domain.snapshots and not domain.is_active and "--snapshots-metadata" not in request.options:
        raise LibvirtError(f"cannot delete inactive domain with {len(domain.snapshots)} snapshots")
    paths = [*domain.disks.values(), domain.seed] if "--remove-all-storage" in request.options else []
    if paths and domain.is_active:
        raise LibvirtError("Storage volume deletion is supported only on stopped domains")
    request.hypervisor.undefine(domain.name)
    for path in filter(request.hypervisor.has_volume, paths):
        request.hypervisor.delete_volume(path, request.guests)


def _autostart(request: Request) -> None:
    _domain(request).autostart = "--disable" not in request.options


def _snapshot_delete(request: Request) -> None:
    snapshots = _domain(request).snapshots
    if request.words[1] not in snapshots:
        raise LibvirtError(f"Domain snapshot not found: no domain snapshot with matching name '{request.words[1]}'")
    snapshots.remove(request.words[1])


def _active_disk(request: Request) -> str:
    if not (domain := _domain(request)).is_active:
        raise LibvirtError("Requested operation is not valid: domain is not running")
    return domain.disks[request.words[1]]


def _pivot(request: Request, path: str) -> None:
    """Write the content of a disk to the volume `path`, which then receives the writes."""
    volumes = request.hypervisor.volumes
    volumes[path].content = volumes[_active_disk(request)].content
    _domain(request).disks[request.words[1]] = path


def _blockcommit(request: Request) -> None:
    """Merge the overlays of a disk into `--base`, or else into its last backing file."""
    backing = request.hypervisor.chain(_active_disk(request))[1:]
    base = request.options.get("--base") or "".join(backing[-1:])
    if base not in backing:
        raise LibvirtError(f"invalid argument: could not find image '{base}' in chain")
    _pivot(request, base)


def _blockresize(request: Request) -> None:
    request.hypervisor.volumes[_active_disk(request)].capacity = int(request.words[2].removesuffix("GiB")) * GIB


COMMANDS: Commands = {
    "list": _list,
    "dumpxml": _dumpxml,
    "dominfo": _dominfo,
    "domstate": _domstate,
    "domiflist": _domiflist,
    "start": lambda request: request.hypervisor.start(request.words[0], request.guests),
    "destroy": lambda request: request.hypervisor.shut_off(request.words[0], request.guests),
    "suspend": lambda request: request.hypervisor.pause(request.words[0], request.guests),
    "resume": lambda request: request.hypervisor.resume(request.words[0], request.guests),
    "shutdown": _shutdown,
    "managedsave": _managedsave,
    "undefine": _undefine,
    "autostart": _autostart,
    "snapshot-list": lambda request: "\n".join(_domain(request).snapshots),
    "snapshot-delete": _snapshot_delete,
    "blockcommit": _blockcommit,
    "blockcopy": lambda request: _pivot(request, request.options["--dest"]),
    "blockresize": _blockresize,
}
