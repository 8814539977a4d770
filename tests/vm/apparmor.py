"""The AppArmor profile that libvirt would give a VM."""

import re
import subprocess
from xml.etree import ElementTree

HELPER = "/usr/lib/libvirt/virt-aa-helper"


def allowed_files(domain_xml: str, directory: str, *runner: str) -> dict[str, str]:
    """The files in this directory that the profile of the domain allows, with their permissions. Loads no profile."""
    uuid = ElementTree.fromstring(domain_xml).findtext("uuid")  # noqa: S314  written by libvirt
    argv = [*runner, HELPER, "--dryrun", "--create", "--uuid", f"libvirt-{uuid}"]
    done = subprocess.run(argv, input=domain_xml, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return dict(re.findall(rf'^ *"{re.escape(directory)}/(.+)" (\w+),$', done.stderr, re.MULTILINE))
