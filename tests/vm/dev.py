"""Runs commands for the dev stack and its VMs, as users do."""

import functools
import json
import re
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

import yaml

from etcd_cluster.components.artifacts.artifacts import file_sha256
from tests.vm.apparmor import allowed_files

PROJECT = Path(__file__).parents[2]
SECONDS = 1500
POOL = "/var/lib/libvirt/images"
VIRSH = ["./lab/run", "virsh", "--quiet", "--connect", "qemu:///system"]


def make(target: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["make", target], cwd=PROJECT, capture_output=True, text=True, timeout=SECONDS)


def attempt(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs a pulumi command. The command may fail."""
    argv = ["./lab/run", "pulumi", "--non-interactive", *arguments]
    return subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True, timeout=SECONDS)


def pulumi(*arguments: str) -> str:
    done = attempt(*arguments)
    assert done.returncode == 0, f"{arguments}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def configure(**settings: str) -> None:
    """Sets keys in the configuration. Two underscores in a name stand for a dot. The next `up` applies the keys."""
    for key, value in settings.items():
        pulumi("config", "set", "--path", f"etcd-cluster:{key.replace('__', '.')}", value)


def dev_configuration() -> dict[str, Any]:
    """The keys of the dev stack, as the lab has adapted them to this machine."""
    argv = ["env", "STACK=dev", "PULUMI_OPTION_CONFIG_FILE=", "./lab/run", "cat", ".lab/Pulumi.dev.yaml"]
    text = subprocess.run(argv, cwd=PROJECT, capture_output=True, check=True).stdout
    return {key.partition(":")[2]: value for key, value in yaml.safe_load(text)["config"].items()}


def up() -> str:
    return pulumi("up", "--yes", "--skip-preview")


def resources() -> list[str]:
    """The URNs of all resources in the state, without the pending operations of a killed run."""
    state = json.loads(pulumi("stack", "export"))
    return sorted(one["urn"] for one in state["deployment"]["resources"])


def etcdctl(arguments: str) -> str:
    line = f"{pulumi('stack', 'output', 'etcdctl').strip()} {arguments}"
    done = subprocess.run(["./lab/run", "sh", "-c", line], cwd=PROJECT, capture_output=True, text=True, timeout=120)
    return done.stdout


def health() -> list[bool]:
    return [endpoint["health"] for endpoint in json.loads(etcdctl("endpoint health --cluster -w json"))]


def virsh(*arguments: str) -> str:
    return subprocess.run([*VIRSH, *arguments], cwd=PROJECT, capture_output=True, text=True, check=True).stdout


def machines() -> dict[str, str]:
    """The UUIDs of the running VMs, by the name of the member."""
    listed = virsh("list", "--name", "--uuid").splitlines()
    return {name.split("-")[-2]: uuid for uuid, name in (line.split() for line in listed if line.strip())}


def run_on(member: str, command: str) -> str:
    """The output of a command on a VM. The command must succeed."""
    argv = ["./lab/run", ".venv/bin/python", "-m", "tests.vm.enter", member, command]
    done = subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, f"{member}: {command}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def delete_vm(member: str) -> None:
    """Deletes the VM of a member with all its disks."""
    domain = domain_of(member)
    virsh("destroy", domain)
    virsh("undefine", domain, "--remove-all-storage")


def member_ids() -> dict[str, int]:
    return {one["name"]: one["ID"] for one in json.loads(etcdctl("member list -w json"))["members"]}


def volumes(member: str, *test: str) -> list[str]:
    """The volumes of a member's VM that match these tests of `find`."""
    argv = ["./lab/run", "find", POOL, "-type", "f", "-name", f"dev-*-{member}-*", *test]
    return subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True, check=True).stdout.split()


def exposed() -> list[str]:
    """The volumes that other accounts of the hypervisor can access."""
    assert len(volumes("m1")) >= 3
    return volumes("m[123]", "-perm", "/077")


def domains() -> list[str]:
    return virsh("list", "--all", "--name").split()


def domain_of(member: str) -> str:
    [domain] = [name for name in domains() if name.split("-")[-2] == member]
    return domain


def allowed_volumes(member: str) -> dict[str, str]:
    """What AppArmor would allow a VM at its next start, by the name of each volume without its stamp and digest."""
    allowed = allowed_files(virsh("dumpxml", "--inactive", domain_of(member)), POOL, str(PROJECT / "lab/run"))
    return {re.sub(r"^\w+-\w+-|(?<=-seed)-\w+$", "", name): access for name, access in allowed.items()}


@functools.cache
def base_volume(path: str, cluster: str = "dev") -> str:
    """The name of the volume of this file of the image, without its stamp."""
    return f"{cluster}-lab-{file_sha256(PROJECT / path)[:12]}"


def keys_in_arguments() -> set[str]:
    """The running programs that have a private key in their arguments."""
    found = set()
    for place in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            line = place.read_bytes()
            if b"PRIVATE KEY" in line:
                found.add(line.decode(errors="replace")[:80])
    return found
