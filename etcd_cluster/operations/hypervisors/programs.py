"""The programs that this machine needs for VMs."""

import shutil
from collections.abc import Iterable

from etcd_cluster.operations.preflight.finding import Finding, error

PACKAGES = {  # of Debian
    "virsh": "libvirt-clients",
    "mkisofs": "genisoimage",
    "xsltproc": "xsltproc",
    "ssh": "openssh-client",
}
PULUMI = "install Pulumi (https://www.pulumi.com/docs/install/)"


def check_programs(programs: Iterable[str]) -> Finding | None:
    """One finding with all of these programs that are not on PATH."""
    missing = [name for name in programs if not shutil.which(name)]
    if not missing:
        return None
    fixes = [PULUMI] if "pulumi" in missing else []
    if packages := [PACKAGES[name] for name in missing if name in PACKAGES]:
        fixes.append(f"on Debian or Ubuntu, run 'sudo apt install {' '.join(packages)}'")
    return error("programs", f"this machine lacks {', '.join(missing)}", "; ".join(fixes))
