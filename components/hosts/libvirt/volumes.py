"""Restricts the file permissions of VM volumes, which contain the members' data and keys."""

import shlex
import shutil
from urllib.parse import urlsplit
from xml.etree import ElementTree

import pulumi_libvirt as libvirt

from etcd_cluster.components.engine import messages
from etcd_cluster.etcd.text_layout import with_commands
from etcd_cluster.operations.processes import run_detached
from etcd_cluster.operations.virsh import virsh

MODE = "600"
XSLT = f"""\
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:template match="@*|node()"><xsl:copy>\
<xsl:apply-templates select="@*|node()"/></xsl:copy></xsl:template>
  <xsl:template match="permissions/mode/text()">{MODE}</xsl:template>
</xsl:stylesheet>
"""
OTHERS = 0o007  # the permission bits for other users
SECONDS = 30


def private_mode_xml() -> libvirt.VolumeXmlArgs | None:
    """Return the XSLT that creates a volume with mode 600 instead of the provider's 644.

    Return None if xsltproc is missing. `make_volumes_private` then changes the mode afterwards.
    """
    return libvirt.VolumeXmlArgs(xslt=XSLT) if shutil.which("xsltproc") else None


async def make_volumes_private(uri: str, volumes: list[str]) -> None:
    """Change the mode of world-readable volumes to 600, and warn if that fails."""
    exposed = await _exposed_volumes(uri, volumes)
    if not exposed:
        return
    command = f"chmod {MODE} {shlex.join(exposed)}"
    if reason := await _run_as_root(uri, command):
        messages.warn(
            f"Every account of the hypervisor {uri} can read data and private keys of members in "
            f"{', '.join(exposed)}. Pulumi could not change that ({reason}).\n"
            + with_commands("Run on the hypervisor, as root", command)
        )


async def _exposed_volumes(uri: str, volumes: list[str]) -> list[str]:
    commands = "; ".join(f"vol-dumpxml {shlex.quote(volume)}" for volume in volumes)
    _, xml, _ = await virsh(uri, commands)
    document = ElementTree.fromstring(f"<volumes>{xml}</volumes>")  # noqa: S314  written by libvirt
    exposed = set()
    for target in document.iterfind("volume/target"):
        mode = int(target.findtext("permissions/mode", "0"), 8)
        if mode & OTHERS:
            exposed.add(target.findtext("path", ""))
    return sorted(exposed)


async def _run_as_root(uri: str, command: str) -> str:
    """Run the command as root on the hypervisor. Return the error, or "" on success."""
    as_root = f'if [ "$(id -u)" = 0 ]; then {command}; else sudo -n {command}; fi'
    try:
        failed, _, errors = await run_detached(*_shell_of_hypervisor(uri), as_root, seconds=SECONDS)
    except OSError as error:
        return str(error) or f"no answer within {SECONDS} s"
    return (errors or "it failed") if failed else ""


def _shell_of_hypervisor(uri: str) -> list[str]:
    place = urlsplit(uri)
    if not place.hostname:
        return ["sh", "-c"]
    login = f"{place.username}@{place.hostname}" if place.username else place.hostname
    return ["ssh", "-o", "BatchMode=yes", login]
