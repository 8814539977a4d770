"""Access to the volumes of VMs, which have all data and keys of the members."""

import asyncio
import shlex
import shutil
from urllib.parse import urlsplit
from xml.etree import ElementTree

import pulumi
import pulumi_libvirt as libvirt

from etcd_cluster.components.hosts.libvirt.conflicts import virsh

MODE = "600"
XSLT = f"""\
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:template match="@*|node()"><xsl:copy><xsl:apply-templates select="@*|node()"/></xsl:copy></xsl:template>
  <xsl:template match="permissions/mode/text()">{MODE}</xsl:template>
</xsl:stylesheet>
"""
OTHERS = 0o007  # the bits of a mode for all accounts
SECONDS = 30


def private_mode_xml() -> libvirt.VolumeXmlArgs | None:
    """Creates a new volume with this mode. The default of the provider is 644, and it needs xsltproc for another mode.

    Without xsltproc, `close` changes the mode after the volume was created.
    """
    return libvirt.VolumeXmlArgs(xslt=XSLT) if shutil.which("xsltproc") else None


async def close_volumes(uri: str, volumes: list[str]) -> None:
    """Closes volumes that every account of the hypervisor can read, mostly of earlier releases. Warns if that fails."""
    if not (exposed := await _exposed(uri, volumes)):
        return
    command = f"chmod {MODE} {' '.join(map(shlex.quote, exposed))}"
    if reason := await _run(uri, command):
        pulumi.log.warn(
            f"Every account of the hypervisor {uri} can read data and keys of members in {', '.join(exposed)}. "
            f"Pulumi could not change that ({reason}). Run on the hypervisor, as root: {command}"
        )


async def _exposed(uri: str, volumes: list[str]) -> list[str]:
    _, printed, _ = await virsh(
        uri, "; ".join(f"vol-dumpxml {shlex.quote(volume)}" for volume in volumes)
    )
    found = ElementTree.fromstring(f"<volumes>{printed}</volumes>").iterfind("volume/target")  # noqa: S314  libvirt's
    modes = {one.findtext("path", ""): one.findtext("permissions/mode", "0") for one in found}
    return sorted(path for path, mode in modes.items() if int(mode, 8) & OTHERS)


async def _run(uri: str, command: str) -> str:
    """Runs the command on the hypervisor. Returns the reason if it failed, otherwise an empty text."""
    place = urlsplit(uri)
    login = f"{place.username}@{place.hostname}" if place.username else str(place.hostname)
    as_root = f'if [ "$(id -u)" = 0 ]; then {command}; else sudo -n {command}; fi'
    argv = (
        ["ssh", "-o", "BatchMode=yes", login, as_root] if place.hostname else ["sh", "-c", as_root]
    )
    try:
        process = await asyncio.create_subprocess_exec(
            *argv,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
        _, errors = await asyncio.wait_for(process.communicate(), SECONDS)
    except (OSError, TimeoutError) as error:
        return str(error) or f"no answer within {SECONDS} s"
    return errors.decode(errors="replace").strip() or "it failed" if process.returncode else ""
