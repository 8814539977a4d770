"""Maps the tools that the operator's machine needs to the packages that provide them."""

from collections.abc import Sequence

SYSTEMS = ("Debian, Ubuntu", "Fedora, Enterprise Linux", "macOS")
MANAGERS = ("sudo apt install", "sudo dnf install", "brew install")
PACKAGES = {  # for each of MANAGERS
    "virsh": ("libvirt-clients", "libvirt-client", "libvirt"),
    "mkisofs": ("genisoimage", "xorriso", "cdrtools"),
    "xsltproc": ("xsltproc", "libxslt", "libxslt"),
    "ssh": ("openssh-client", "openssh-clients", "openssh"),
}


def install_advice(programs: Sequence[str]) -> str:
    """Return advice that lists the apt, dnf and Homebrew commands to install these programs."""
    lines = ["on this machine, run the command for your system:\n"]
    for index, (systems, manager) in enumerate(zip(SYSTEMS, MANAGERS, strict=True)):
        packages = " ".join(PACKAGES[name][index] for name in programs)
        lines.append(f"  - {systems}:\n      {manager} {packages}\n")
    return "".join(lines)
