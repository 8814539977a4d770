"""Tests whether Pulumi's libvirt plugin can connect to a hypervisor, before a run needs it.

The plugin has its own libvirt and SSH clients, so it can fail where virsh works.
"""

import asyncio
import os
import shutil
from importlib import metadata
from pathlib import Path

from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.local.processes import detached_process

PROGRAM = "pulumi-resource-libvirt"
SECONDS = 30


def install_arguments() -> tuple[str, ...]:
    """Return the arguments with which `pulumi` installs its libvirt plugin."""
    return "plugin", "install", "resource", "libvirt", metadata.version("pulumi-libvirt")


def find_plugin() -> str | None:
    """Return the path of Pulumi's libvirt plugin, preferring PATH, or None if not installed."""
    home = Path(os.environ.get("PULUMI_HOME") or Path.home() / ".pulumi")
    folder = home / "plugins" / f"resource-libvirt-v{install_arguments()[-1]}"
    return shutil.which(PROGRAM) or shutil.which(folder / PROGRAM)


async def plugin_error(program: str, uri: str) -> str:
    """Return why Pulumi's libvirt plugin cannot connect to `uri`, or "" if it can."""
    # The SDK is slow to import, and only runs that create VMs need it here.
    import grpc  # noqa: PLC0415

    request_class, stub = SdkPart.CONFIGURE_REQUEST.optional(), SdkPart.PROVIDER_STUB.optional()
    if not request_class or not stub:
        return ""  # Pulumi then reports the error itself, before it creates a VM
    request = request_class(variables={"libvirt:config:uri": uri})
    request.args.update({"uri": uri})

    def configure(port: int) -> None:
        with grpc.insecure_channel(f"127.0.0.1:{port}", [("grpc.enable_http_proxy", 0)]) as channel:
            stub(channel).Configure(request, timeout=SECONDS)

    try:
        # The argument is the address of the engine, which the plugin needs only for its log.
        async with detached_process(program, "127.0.0.1:0") as process:
            line = (
                await asyncio.wait_for(process.stdout.readline(), SECONDS)
                if process.stdout
                else b""
            )
            await asyncio.to_thread(configure, int(line))
    except grpc.RpcError as error:
        return " ".join(str(error.details()).split())
    except OSError, ValueError:
        return f"{program} did not start"
    return ""
