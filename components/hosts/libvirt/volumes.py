"""Checks the volumes of VMs in every `pulumi up`: that they exist, and that they are private."""

import shlex
import shutil
from collections.abc import Sequence
from urllib.parse import urlsplit
from xml.etree import ElementTree

import pulumi_libvirt as libvirt

from etcd_cluster.advice.actions import REFRESH, UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.components.engine import messages
from etcd_cluster.hypervisors.causes import describe_deleted
from etcd_cluster.hypervisors.facts import parsing_virsh
from etcd_cluster.hypervisors.virsh import virsh
from etcd_cluster.local.processes import run_detached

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

    Return None if xsltproc is missing. `check_volumes` then changes the mode afterwards.
    """
    return libvirt.VolumeXmlArgs(xslt=XSLT) if shutil.which("xsltproc") else None


async def check_volumes(uri: str, private: Sequence[str], shared: Sequence[str] = ()) -> None:
    """Set the `private` volumes to mode 600 if exposed, and warn of deleted `shared` volumes."""
    commands = "; ".join(f"vol-dumpxml {shlex.quote(volume)}" for volume in (*private, *shared))
    _, xml, _ = await virsh(uri, commands)
    with parsing_virsh():
        document = ElementTree.fromstring(f"<volumes>{xml}</volumes>")  # noqa: S314  libvirt's
    found = {volume.findtext("key"): volume for volume in document}
    # If libvirt finds no volume at all, its pool or the connection is down.
    if found and (deleted := [volume for volume in shared if volume not in found]):
        messages.warn(f"{describe_deleted(deleted)}.\n{fix_option(REFRESH, UP)}")
    own = (volume for key, volume in found.items() if key not in shared)
    if exposed := sorted(one.findtext("target/path", "") for one in own if _is_exposed(one)):
        await _make_private(uri, exposed)


@parsing_virsh()
def _is_exposed(volume: ElementTree.Element) -> bool:
    return bool(int(volume.findtext("target/permissions/mode", "0"), 8) & OTHERS)


async def _make_private(uri: str, exposed: list[str]) -> None:
    """Change the mode of world-readable volumes to 600, and warn if that fails."""
    command = f"chmod {MODE} {shlex.join(exposed)}"
    if reason := await _run_as_root(uri, command):
        messages.warn(
            f"Every account of the hypervisor {uri} can read data and private keys of members in "
            f"{', '.join(exposed)}. Pulumi could not change that ({reason}).\n"
            + with_commands("Run on the hypervisor, as root", command)
        )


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
