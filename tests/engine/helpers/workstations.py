"""Hypervisors as libvirt's packages set them up, and an ordinary user on one of them."""

import ctypes
import hashlib
import json
import shlex
import shutil
import subprocess
import sysconfig
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import yaml

from etcd_cluster.project.init.software import ETCD, ETCD_VERSION
from etcd_cluster.project.init.vms.image import DEFAULT_IMAGE
from tests.engine.conftest import lab
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import PROJECT, SECONDS, Run
from tests.helpers import mirror
from tests.helpers.company_proxy import CompanyProxy
from tests.helpers.wrapping import one_line

LOCAL = "qemu:///system"
UP = "pulumi up --yes --skip-preview --suppress-outputs"
DESTROY = "pulumi destroy --yes --skip-preview --suppress-outputs"
HYPERVISORS = PROJECT / ".lab/hypervisors"
USER = 4711
# Its DNS asks the name server of lab/cloud/mirror, in place of those of the machine.
DEFAULT_NETWORK = """<network><name>default</name><bridge name="virbr0"/><forward/>
<dns><forwarder addr="10.78.0.1"/></dns>
<ip address="192.168.122.1" netmask="255.255.255.0">
<dhcp><range start="192.168.122.2" end="192.168.122.254"/></dhcp></ip></network>"""
SET_UP = f"""
# If it could write to /dev/kvm, libvirt would probe QEMU again for each request.
if [ -e /dev/kvm ]; then touch /run/kvm; mount -o bind,ro /run/kvm /dev/kvm; fi
echo nobody:*:65534:65534::/:/bin/false >>/run/passwd
ip route add default via 10.77.0.1
chmod 755 /run/libvirt; chgrp libvirt /run/libvirt/libvirt-sock; chmod 770 /run/libvirt/libvirt-sock
echo '{DEFAULT_NETWORK}' >/run/default.xml
"""


@dataclass(frozen=True)
class LabHypervisor:
    """One of lab/hypervisors, without KVM."""

    number: int

    @property
    def address(self) -> str:
        return f"10.77.0.20{self.number}"

    @property
    def uri(self) -> str:
        return f"qemu+ssh://root@{self.address}/system"

    @property
    def folder(self) -> Path:
        return HYPERVISORS / str(self.number)

    @cached_property
    def process(self) -> str:
        login = ["-i", str(HYPERVISORS / "id_ed25519"), "-o", f"UserKnownHostsFile={self.folder}/known_hosts"]
        return lab("run", "ssh", "-nF", "none", *login, f"root@{self.address}", "cat /run/libvirtd.pid").strip()

    @property
    def enter(self) -> list[str]:
        return ["nsenter", "--target", self.process, "--net", "--mount", "--"]

    def run(self, command: str) -> str:
        done = subprocess.run([*self.enter, "sh", "-ec", command], capture_output=True, text=True, timeout=SECONDS)
        assert done.returncode == 0, f"{command}\n{done.stderr}"
        return done.stdout

    def virsh(self, *commands: str) -> str:
        return self.run("\n".join(f"LC_ALL=C virsh --quiet --connect {LOCAL} {command}" for command in commands))

    def reservations(self) -> list[str]:
        """Those of the running network, which must be those of its next start."""
        now, later = (
            [line.strip() for line in self.virsh(f"net-dumpxml default {option}").splitlines() if "<host " in line]
            for option in ("", "--inactive")
        )
        assert now == later
        return now

    def belongings(self) -> list[str]:
        """Its domains, volumes and reservations."""
        volumes = sorted(file.name for file in (self.folder / "libvirt/lib/images").iterdir())
        return [*self.virsh("list --all --name").split(), *volumes, *self.reservations()]


@contextmanager
def started(number: int) -> Iterator[LabHypervisor]:
    lab("hypervisors", "down", str(number))
    lab("hypervisors", "up", str(number))
    try:
        hypervisor = LabHypervisor(number)
        hypervisor.run(SET_UP)
        hypervisor.virsh("net-define /run/default.xml", "net-start default", "net-autostart default")
        yield hypervisor
    finally:
        lab("hypervisors", "down", str(number))


@contextmanager
def installed() -> Iterator[Path]:
    """A folder that everybody can read, with the package and Pulumi. The checkout may be closed to others."""
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        folder = Path(name)
        Project(folder).install()
        [link] = folder.glob(".venv/lib/*/site-packages/dependencies.pth")
        link.write_text(f"{folder}/dependencies\n")
        (folder / "dependencies").mkdir()
        tools = Path(subprocess.check_output([PROJECT / "toolchain/build"], text=True).strip())
        (folder / "bin").mkdir()
        for file in (tools / "pulumi", PROJECT / "toolchain/language/host.py"):
            shutil.copy(file, folder / "bin")
        (folder / "bin/pulumi-language-python").write_bytes(mirror.LANGUAGE_HOST)
        shutil.copytree(tools.parent / "plugins", folder / "plugins")
        subprocess.run(["chmod", "-R", "a+rx", folder], check=True)
        yield folder


@dataclass
class Workstation:
    """A user in the group libvirt. The internet is a proxy on loopback."""

    hypervisor: LabHypervisor
    installation: Path
    home: Path
    internet: CompanyProxy
    project: str = "etcd"
    groups: str = "libvirt"
    seconds: int = SECONDS

    @property
    def folder(self) -> Path:
        return self.home / self.project

    def run(self, command: str) -> Run:
        variables = self.internet.environment | {
            "HOME": self.home,
            "USER": "admin",
            "PATH": f"{self.installation}/.venv/bin:{self.installation}/bin:/usr/bin:/bin",
            "PULUMI_CONFIG_PASSPHRASE_FILE": self.home / "passphrase",
            "PULUMI_SKIP_UPDATE_CHECK": "true",
            "no_proxy": "127.0.0.1,localhost",
            "GOGC": "400",
            "COLUMNS": "4000",  # as in tests/conftest.py
        }
        user = ["setpriv", f"--reuid={USER}", "--regid=users", f"--groups={self.groups}"]
        environment = ["env", "-i", *(f"{name}={value}" for name, value in variables.items())]
        script = f"mkdir -p {self.folder} && cd {self.folder} && {command}"
        done = subprocess.run(
            [*self.hypervisor.enter, *user, *environment, "bash", "-c", script],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=self.seconds,
        )
        print(f"$ {command}\n{done.stdout}", flush=True)  # noqa: T201  for the report of a failure
        return Run(done.returncode, done.stdout)

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.code == 0, command
        return done.text

    def fail(self, command: str) -> str:
        """The output in one line."""
        done = self.run(command)
        assert done.code != 0, command
        assert "Traceback" not in done.text
        return one_line(done.text)

    def config(self, stack: str = "production") -> dict:
        written = yaml.safe_load((self.folder / f"Pulumi.{stack}.yaml").read_text())["config"]
        return {key.removeprefix("etcd-cluster:"): value for key, value in written.items()}

    @contextmanager
    def edited(self) -> Iterator[dict]:
        file, config = self.folder / "Pulumi.production.yaml", self.config()
        yield config
        with_namespace = {f"etcd-cluster:{key}": value for key, value in config.items()}
        file.write_text(json.dumps(yaml.safe_load(file.read_text()) | {"config": with_namespace}, indent=2))

    def publish(self, image: Path, release: Path) -> None:
        """Serves both where their publishers do, with their checksums."""
        images, _, name = DEFAULT_IMAGE.rpartition("/")
        with image.open("rb") as file:
            (self.home / "SHA512SUMS").write_text(f"{hashlib.file_digest(file, 'sha512').hexdigest()}  {name}\n")
        self.internet.publish(images, self.home / "SHA512SUMS")
        self.internet.published[DEFAULT_IMAGE] = image
        mirror.write_checksums(self.home / "SHA256SUMS", [release])
        self.internet.publish(ETCD.folder.format(version=ETCD_VERSION), release, self.home / "SHA256SUMS")

    def trust(self, remote: LabHypervisor) -> None:
        self.succeed(f"echo {shlex.quote((remote.folder / 'known_hosts').read_text())} >>~/.ssh/known_hosts")


def _proxy_on(hypervisor: LabHypervisor, folder: Path) -> CompanyProxy:
    """A socket stays in the network of the thread that has created it."""

    def create() -> CompanyProxy:
        assert ctypes.CDLL(None).setns(network.fileno(), 0) == 0
        return CompanyProxy(folder)

    with Path(f"/proc/{hypervisor.process}/ns/net").open() as network, ThreadPoolExecutor(1) as thread:
        return thread.submit(create).result()


@contextmanager
def logged_in(hypervisor: LabHypervisor, installation: Path) -> Iterator[Workstation]:
    with tempfile.TemporaryDirectory(dir=installation) as home, _proxy_on(hypervisor, Path(home, "proxy")) as internet:
        hypervisor.run(f"""
            mount --bind {shlex.quote(sysconfig.get_path("purelib"))} {installation}/dependencies
            echo 'admin:*:{USER}:100::{home}:/bin/sh' >>/run/passwd
            cd {home}; mkdir .ssh .pulumi; cp {shlex.quote(str(HYPERVISORS))}/id_ed25519 .ssh
            ln -s {installation}/plugins .pulumi; touch .pulumi/logs; echo test >passphrase
            chown -R {USER}:users .
        """)
        yield Workstation(hypervisor, installation, Path(home), internet)
