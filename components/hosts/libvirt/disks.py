"""The disks of a domain, in a form that AppArmor allows the VM to open.

The provider names a disk by pool and volume. libvirt's virt-aa-helper, which writes the AppArmor
profile of a VM, resolves only paths. It is confined too, and cannot read the base volume from a
root volume in every pool. So the domain gets the paths of all three.
"""

import shutil
from html import escape
from xml.etree import ElementTree

import pulumi
import pulumi_libvirt as libvirt

from etcd_cluster.operations.virsh import virsh

XSLT = """\
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:template match="@*|node()">
    <xsl:copy><xsl:apply-templates select="@*|node()"/></xsl:copy>
  </xsl:template>
  <xsl:template match="disk[source/@volume]/@type">
    <xsl:attribute name="type">file</xsl:attribute>
  </xsl:template>
  <xsl:template match="disk[target/@dev='vda']/source">
    <source file="{root}"/>
    <backingStore type="file"><format type="qcow2"/><source file="{base}"/></backingStore>
  </xsl:template>
  <xsl:template match="disk[target/@dev='vdb']/source">
    <source file="{data}"/>
  </xsl:template>
{console}</xsl:stylesheet>
"""
CONSOLE = """\
  <xsl:template match="devices/console">
    <xsl:copy><xsl:apply-templates select="@*|node()"/><log file="{file}" append="off"/></xsl:copy>
  </xsl:template>
"""


def disks_xml(
    root: libvirt.Volume, data: libvirt.Volume, console: pulumi.Input[str]
) -> libvirt.DomainXmlArgs | None:
    """Gives a new domain the paths of its volumes and of its console's log, with xsltproc."""
    if not shutil.which("xsltproc"):
        return None
    paths = pulumi.Output.all(root=root.id, base=root.base_volume_id, data=data.id, console=console)
    return libvirt.DomainXmlArgs(xslt=paths.apply(lambda known: stylesheet(**known)))


def stylesheet(*, root: str, base: str, data: str, console: str = "") -> str:
    """The XSLT for volumes with these IDs. Empty if they are not files, for example with LVM."""
    if not root.startswith("/") or root.startswith("/dev/"):
        return ""
    log = CONSOLE.format(file=_literal(console)) if console else ""
    return XSLT.format(root=_literal(root), base=_literal(base), data=_literal(data), console=log)


def _literal(path: str) -> str:
    """In an attribute, XSLT evaluates what is between single braces."""
    return escape(path).replace("{", "{{").replace("}", "}}")


async def warn_of_apparmor(uri: str, member: str) -> None:
    """Warns if a new VM gets no paths, and AppArmor confines it.

    This is no refusal: a local rule of AppArmor can allow the whole pool.
    """
    if shutil.which("xsltproc"):
        return
    failed, xml, _ = await virsh(uri, "capabilities")
    if failed:
        return
    capabilities = ElementTree.fromstring(xml)  # noqa: S314  written by the hypervisor
    if capabilities.find("host/secmodel[model='apparmor']") is not None:
        pulumi.log.warn(
            f"xsltproc is not on PATH, so AppArmor on {uri} can deny the VM of {member} its disks. "
            "If the VM fails with 'Permission denied', install xsltproc on this machine "
            "and run 'pulumi up' again"
        )
