"""Maps the tools that the operator's machine needs to the packages that provide them."""

from collections.abc import Sequence

MANAGERS = ("sudo apt install", "sudo dnf install", "brew install")
PACKAGES = {  # for each of MANAGERS
    "virsh": ("libvirt-clients", "libvirt-client", "libvirt"),
    "mkisofs": ("genisoimage", "xorriso", "cdrtools"),
    "xsltproc": ("xsltproc", "libxslt", "libxslt"),
    "ssh": ("openssh-client", "openssh-clients", "openssh"),
}


def install_advice(programs: Sequence[str]) -> str:
    """Return the commands that install these programs with apt, dnf and Homebrew."""
    apt, dnf, brew = (
        " ".join([manager, *(PACKAGES[name][index] for name in programs)])
        for index, manager in enumerate(MANAGERS)
    )
    return f"run '{apt}' (Debian, Ubuntu), '{dnf}' (Fedora, Enterprise Linux) or '{brew}' (macOS)"
