"""A stand-in for an image in FIPS mode: the image of the lab, with an sshd that has only approved algorithms."""

import subprocess
from pathlib import Path

from tests.vm.dev import PROJECT

SIGNATURES = "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,rsa-sha2-256,rsa-sha2-512"
SSHD = f"""\
HostKeyAlgorithms {SIGNATURES}
PubkeyAcceptedAlgorithms {SIGNATURES}
KexAlgorithms ecdh-sha2-nistp256,ecdh-sha2-nistp384
Ciphers aes256-gcm@openssh.com,aes256-ctr
MACs hmac-sha2-256,hmac-sha2-512
"""


def create_image(folder: Path) -> Path:
    (folder / "fips.conf").write_text(SSHD)
    for argv in (
        ["qemu-img", "convert", str(PROJECT / ".cache/image/debian-12.qcow2"), "fips.raw"],
        ["debugfs", "-w", "-R", "write fips.conf /etc/ssh/sshd_config.d/10-fips.conf", "fips.raw"],
        ["qemu-img", "convert", "-O", "qcow2", "fips.raw", "fips.qcow2"],
    ):
        subprocess.run(argv, cwd=folder, check=True)
    (folder / "fips.raw").unlink()
    return folder / "fips.qcow2"
