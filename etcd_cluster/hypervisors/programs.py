"""Checks that the tools needed to create VMs are installed on this machine."""

import shutil
from collections.abc import Iterable

from etcd_cluster.common.text_layout import sentence
from etcd_cluster.local.packages import PACKAGES, install_advice
from etcd_cluster.preflight.finding import Finding, error

PULUMI = "install Pulumi (https://www.pulumi.com/docs/install/).\n"


def check_programs(programs: Iterable[str]) -> Finding | None:
    """Return one finding that lists the programs missing from PATH, or None if all are found."""
    missing = [name for name in programs if not shutil.which(name)]
    if not missing:
        return None
    fixes = [PULUMI] if "pulumi" in missing else []
    if packaged := [name for name in missing if name in PACKAGES]:
        fixes.append(sentence(install_advice(packaged)))
    return error("programs", f"this machine lacks {', '.join(missing)}", "".join(fixes))
