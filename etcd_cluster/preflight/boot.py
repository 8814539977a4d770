"""Waits until a new machine has booted."""

import asyncio

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember

CLOUD_INIT_SECONDS = 180
QUIET = 30  # seconds between two progress lines
PAUSE = 2  # seconds after a broken connection


async def wait_for_boot(target: DesiredMember, limits: DesiredLimits, hosts: Hosts) -> None:
    """Wait until cloud-init has set up the member's machine, or raise OperationError."""
    progress = asyncio.create_task(_print_waiting(target.name, limits.connect))
    deadline = hosts.clock() + limits.connect
    seconds = CLOUD_INIT_SECONDS + limits.observe
    try:
        while True:
            try:
                await hosts.run(target.name, _first_boot_script(target), seconds)
                return
            except UnreachableError as error:
                # The first connection to a VM can break: cloud-init restarts sshd and the network.
                is_final = error.refused or error.has_other_host_key or not target.data_volume
                if is_final or hosts.clock() + PAUSE > deadline:
                    raise
            await hosts.sleep(PAUSE)
    finally:
        progress.cancel()


async def _print_waiting(name: str, limit: float) -> None:
    while True:
        await asyncio.sleep(QUIET)
        print_progress(f"waiting until {name} has booted, for at most {limit:g} s")


def _first_boot_script(target: DesiredMember) -> Script:
    """Return the script that waits for cloud-init.

    On a machine that is not one of this tool's libvirt VMs, the script waits for cloud-init's final
    stage, which may install packages. On those VMs, it waits only for the config stage.
    """
    stage = "cloud-config.service" if target.data_volume else "cloud-final.service"
    return Script("first_boot", {"STAGE": stage, "WAIT_SECONDS": str(CLOUD_INIT_SECONDS)})
