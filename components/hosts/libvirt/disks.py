"""Rewrites the disks of a domain so that AppArmor lets the VM open them.

The provider refers to a disk by pool and volume. libvirt's virt-aa-helper, which writes the VM's
AppArmor profile, resolves only paths. It is confined too, and in some pools cannot find the base
volume from the root volume. The domain therefore gets the paths of all three volumes.
"""

import shutil
from html import escape

import pulumi
import pulumi_libvirt as libvirt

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
    """Return the XSLT that sets a domain's disk and console log paths, or None without xsltproc."""
    if not shutil.which("xsltproc"):
        return None
    paths = pulumi.Output.all(root=root.id, base=root.base_volume_id, data=data.id, console=console)
    return libvirt.DomainXmlArgs(xslt=paths.apply(lambda known: stylesheet(**known)))


def stylesheet(*, root: str, base: str, data: str, console: str = "") -> str:
    """Return XSLT that sets a VM's disk and console paths, or "" if its disks are not files."""
    if not root.startswith("/") or root.startswith("/dev/"):
        return ""
    log = CONSOLE.format(file=_literal(console)) if console else ""
    return XSLT.format(root=_literal(root), base=_literal(base), data=_literal(data), console=log)


def _literal(path: str) -> str:
    """Escape a path for an XSLT attribute, in which single braces would be evaluated."""
    return escape(path).replace("{", "{{").replace("}", "}}")
