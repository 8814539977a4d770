"""A cluster on VMs of an ordinary user, who follows what is printed."""

import shlex
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from tests.engine.conftest import VERSION, lab, start_lab
from tests.engine.helpers.workstations import LOCAL, UP, Workstation, installed, logged_in, started
from tests.helpers import mirror
from tests.helpers.blocks import printed_blocks
from tests.vm.dev import PROJECT

STATUS = "etcd-cluster status --stack production"
REFRESH = "pulumi refresh --yes --skip-preview --suppress-outputs"
SECONDS = 2400
POOL = "/srv/Größe"  # a file system of its own, so that a test can fill it


@contextmanager
def cluster_on_vms(folder: Path, *, hypervisor: int, members: int, has_own_pool: bool = False) -> Iterator[Workstation]:
    start_lab()
    lab("image")
    release, _ = mirror.pack_etcd(folder, PROJECT / ".cache/release" / VERSION)
    with installed() as installation, started(hypervisor) as machine, logged_in(machine, installation) as user:
        if has_own_pool:
            machine.run(f"mount -t tmpfs -o size=4g pool /srv; mkdir {POOL}")
            machine.virsh("pool-destroy default", "pool-undefine default")
            machine.virsh(f"pool-define-as default dir --target {POOL}", "pool-start default")
        user.seconds = SECONDS
        user.publish(PROJECT / ".cache/image/debian-12.qcow2", release)
        user.succeed(f"etcd-cluster init {LOCAL} --members {members}")
        _use_kernel_of_the_lab(user)
        user.succeed(UP)
        yield user


def _use_kernel_of_the_lab(user: Workstation) -> None:
    dev = yaml.safe_load((PROJECT / "Pulumi.dev.yaml").read_text())["config"]
    shutil.copytree(PROJECT / ".cache/image", user.folder / ".cache/image", ignore=shutil.ignore_patterns("root-*"))
    with user.edited() as config:
        config |= {key: dev[f"etcd-cluster:{key}"] for key in ("image", "machine", "settings", "allow")}
        config["limits"] |= {"connect": "180s", "observe": "300s"}  # emulated VMs that also serve a writer


def follow_commands(user: Workstation, output: str) -> None:
    for block in printed_blocks(output, "virsh "):
        user.succeed(block)


def wait_until_healthy(user: Workstation) -> None:
    count = len(user.config()["members"])
    deadline = time.monotonic() + 900
    while f"{count} of {count} members healthy" not in user.run(STATUS).text:
        assert time.monotonic() < deadline
        time.sleep(10)


def run_on(user: Workstation, member: str, command: str) -> str:
    """Run a command as root on the VM of a member."""
    address = user.config()["members"][member]["address"]
    key = "(umask 077; test -s ~/operator || pulumi stack output operator_key --show-secrets >~/operator)"
    login = f"ssh -q -i ~/operator -o StrictHostKeyChecking=accept-new etcd-admin@{address}"
    return user.succeed(f"{key} && {login} {shlex.quote(shlex.join(['sudo', 'sh', '-ec', command]))}")
