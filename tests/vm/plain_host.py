"""A VM that no stack has created: an existing host. Unlike a container machine, it mounts disks when it boots."""

import subprocess
from pathlib import Path

from etcd_cluster.components.hosts.libvirt import cloud_init
from tests.engine.helpers.members import wait_until
from tests.vm.dev import PROJECT, SECONDS, dev_configuration, domains, virsh

NAME, MAC = "m3", "52:54:00:77:0e:01"
DISK = "/dev/vdc"
KEY = PROJECT / ".lab/machines/id_ed25519"
IMAGE = PROJECT / ".cache/image"
DOMAIN = """\
<domain type="{accelerator}">
  <name>{name}</name><memory unit="GiB">1</memory><cpu mode="maximum"/><features><acpi/></features>
  <os><type>hvm</type><kernel>{image}/vmlinuz</kernel><initrd>{image}/initrd.img</initrd><cmdline>{cmdline}</cmdline></os>
  <devices>
    <disk type="file"><driver name="qemu" type="qcow2"/><source file="{folder}/root"/><target dev="vda"/></disk>
    <disk type="file"><source file="{folder}/seed"/><target dev="vdb"/></disk>
    <interface type="bridge"><source bridge="br0"/><mac address="{mac}"/><model type="virtio"/></interface>
    <serial type="file"><source path="{folder}/console.log"/></serial>
  </devices>
</domain>
"""


class PlainHost:
    """The key of the container machines opens it."""

    def __init__(self, folder: Path, address: str) -> None:
        self.address = address
        self.folder = folder
        self._make("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", "host_key")
        public = (folder / "host_key.pub").read_text().strip()
        (folder / "known_hosts").write_text(f"{self.address} {public}\n")
        self.member = {"kind": "ssh", "address": address, "user": "admin", "host_key": public}
        self._write_seed(cloud_init.HostKey(private=(folder / "host_key").read_text(), public=public, kind="ed25519"))
        self._make("qemu-img", "create", "-q", "-f", "qcow2", "-F", "qcow2", "-b", f"{IMAGE}/debian-12.qcow2", "root")
        self._make("truncate", "--size=3G", "disk")
        dev = dev_configuration()
        of_lab = {"accelerator": dev["hypervisors"]["lab"]["accelerator"], "cmdline": dev["image"]["cmdline"]}
        (folder / "domain.xml").write_text(DOMAIN.format(name=NAME, mac=MAC, image=IMAGE, folder=folder, **of_lab))

    def _make(self, *argv: str) -> None:
        subprocess.run(argv, cwd=self.folder, check=True)

    def _write_seed(self, host_key: cloud_init.HostKey) -> None:
        login = cloud_init.Login(user="admin", authorized_keys=[KEY.with_suffix(".pub").read_text().strip()])
        interface = cloud_init.Interface(mac=MAC, address=f"{self.address}/24", gateway=None, nameservers=())
        texts = {
            "meta-data": cloud_init.meta_data(NAME, NAME),
            "network-config": cloud_init.network_config(interface),
            "user-data": cloud_init.user_data(login, host_key),
        }
        for name, text in texts.items():
            (self.folder / name).write_text(text)
        self._make("mkisofs", "-quiet", "-output", "seed", "-volid", "cidata", "-joliet", "-rock", *texts)

    def boot_without_disk(self) -> None:
        self.cut_power()
        virsh("create", f"{self.folder}/domain.xml")
        ends = {"running\n", "degraded\n"}
        wait_until("it has booted", lambda: self.attempt("systemctl is-system-running --wait").stdout in ends, SECONDS)

    def attach_disk(self) -> None:
        virsh("attach-disk", NAME, f"{self.folder}/disk", Path(DISK).name)
        self.run(f"udevadm wait --timeout=120 {DISK}")

    def cut_power(self) -> None:
        if NAME in domains():
            virsh("destroy", NAME)

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs a script as root. It may fail."""
        options = ["-oBatchMode=yes", "-oConnectTimeout=60", f"-oUserKnownHostsFile={self.folder}/known_hosts"]
        argv = [
            "./lab/run",
            "ssh",
            "-F",
            "none",
            "-i",
            str(KEY),
            *options,
            f"admin@{self.address}",
            f"sudo DISK={DISK} bash",
        ]
        return subprocess.run(argv, cwd=PROJECT, input=script, capture_output=True, text=True, timeout=SECONDS)

    def run(self, *scripts: str) -> str:
        """The output of the last script. Each must succeed."""
        for script in scripts:
            done = self.attempt(script)
            assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout
