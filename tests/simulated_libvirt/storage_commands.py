"""The commands of virsh for storage pools and volumes."""

from html import escape
from pathlib import Path

from tests.simulated_libvirt.objects import LibvirtError, Pool, Volume
from tests.simulated_libvirt.request import Commands, Request, fields


def _pool(request: Request) -> Pool:
    return request.hypervisor.pool(request.subject("--pool"))


def _pool_list(request: Request) -> str:
    pools = request.hypervisor.pools
    return "\n".join(name for name in sorted(pools) if pools[name].is_active or "--all" in request.options)


def _pool_info(request: Request) -> str:
    pool = _pool(request)
    values = {
        "Name": request.subject("--pool"),
        "State": "running" if pool.is_active else "inactive",
        "Persistent": pool.is_persistent,
        "Autostart": pool.autostart,
    }
    return fields(values | ({"Capacity": pool.free, "Allocation": 0, "Available": pool.free} if pool.is_active else {}))


def _pool_refresh(request: Request) -> None:
    request.hypervisor.active_pool(request.subject("--pool"))


def _pool_start(request: Request) -> None:
    if _pool(request).is_active:
        raise LibvirtError(f"Requested operation is not valid: storage pool '{request.words[0]}' is already active")
    _pool(request).is_active = True


def _pool_autostart(request: Request) -> None:
    _pool(request).autostart = "--disable" not in request.options


def _add_pool(request: Request, *, is_persistent: bool) -> None:
    if (name := request.words[0]) in request.hypervisor.pools:
        raise LibvirtError(f"operation failed: pool '{name}' already exists")
    request.hypervisor.pools[name] = Pool(
        request.options["--target"], is_active=not is_persistent, autostart=False, is_persistent=is_persistent
    )


def _path(request: Request) -> str:
    """Return the path of the volume that is given by its path, or by its name and `--pool`."""
    name, pool = request.words[0], request.options.get("--pool")
    return f"{request.hypervisor.active_pool(pool).path}/{name}" if pool and not name.startswith("/") else name


def _volume(request: Request) -> Volume:
    return request.hypervisor.volume(_path(request))


def _vol_list(request: Request) -> str:
    _pool_refresh(request)
    volumes = [one for one in request.hypervisor.volumes.values() if one.pool == request.subject("--pool")]
    return "\n".join(sorted(f" {one.name}   {one.path}" for one in volumes))


def _vol_info(request: Request) -> str:
    volume = _volume(request)
    allocation = len(volume.content) if isinstance(volume.content, bytes) else 0
    return fields({"Name": volume.name, "Capacity": f"{volume.capacity} bytes", "Allocation": f"{allocation} bytes"})


def _vol_dumpxml(request: Request) -> str:
    volume = _volume(request)
    return (
        f"<volume type='file'><name>{escape(volume.name)}</name><key>{escape(volume.path)}</key>"
        f"<capacity unit='bytes'>{volume.capacity}</capacity><target><path>{escape(volume.path)}</path>"
        f"<format type='{volume.format}'/><permissions><mode>0{volume.mode}</mode></permissions></target></volume>"
    )


def _vol_download(request: Request) -> None:
    """Copy an uploaded volume or a console log to a local file."""
    logs = {one.console_log: one.console.encode() for one in request.hypervisor.domains.values()}
    path = _path(request)
    Path(request.words[1]).write_bytes(logs[path] if path in logs else _volume(request).content)


COMMANDS: Commands = {
    "pool-list": _pool_list,
    "pool-info": _pool_info,
    "pool-refresh": _pool_refresh,
    "pool-start": _pool_start,
    "pool-autostart": _pool_autostart,
    "pool-destroy": lambda request: request.hypervisor.stop_pool(request.subject("--pool")),
    "pool-create-as": lambda request: _add_pool(request, is_persistent=False),
    "pool-define-as": lambda request: _add_pool(request, is_persistent=True),
    "pool-build": lambda request: _pool(request) and None,
    "vol-list": _vol_list,
    "vol-path": lambda request: _volume(request).path,
    "vol-name": lambda request: _volume(request).name,
    "vol-info": _vol_info,
    "vol-dumpxml": _vol_dumpxml,
    "vol-download": _vol_download,
    "vol-delete": lambda request: request.hypervisor.delete_volume(_path(request), request.guests),
}
