"""From an installed wheel to a healthy cluster with `etcd-cluster init` and `pulumi up`, without an editor."""

import hashlib
import json
import shlex
import subprocess
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.engine.conftest import PROJECT, VERSION, Machines, lab, made
from tests.engine.project import Project
from tests.engine.stack import Run

ARCHIVE = f"etcd-v{VERSION}-linux-amd64.tar.gz"
PORT = 8037
UP = "pulumi up --yes --skip-preview --suppress-outputs"


@dataclass(frozen=True)
class User:
    """A person who has installed the wheel, and has an empty folder."""

    installation: Project
    home: Path
    stack: str

    @property
    def folder(self) -> Path:
        return self.home / "etcd"

    def run(self, command: str) -> Run:
        home, folder = shlex.quote(str(self.home)), shlex.quote(str(self.folder))
        return self.installation.run(f"export HOME={home} && cd {folder} && {command}")

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.code == 0, f"{command}\n{done.text}"
        return done.text

    def config(self, key: str) -> Any:
        return yaml.safe_load((self.folder / f"Pulumi.{self.stack}.yaml").read_text())["config"][f"etcd-cluster:{key}"]


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Three machines for members, and a fourth as jump host."""
    with made("init", 4) as those:
        yield those


@pytest.fixture(scope="module")
def installation(tmp_path_factory: pytest.TempPathFactory) -> Project:
    installed = Project(tmp_path_factory.mktemp("installation"))
    installed.install()
    return installed


@pytest.fixture(scope="module")
def mirror(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The URL of a directory with a release and its SHA256SUMS, on the address of the lab."""
    shelf = tmp_path_factory.mktemp("shelf")
    with tarfile.open(shelf / ARCHIVE, "w:gz", compresslevel=1) as archive:
        archive.add(PROJECT / ".cache/release" / VERSION, ARCHIVE.removesuffix(".tar.gz"))
    (shelf / "SHA256SUMS").write_text(f"{hashlib.sha256((shelf / ARCHIVE).read_bytes()).hexdigest()}  {ARCHIVE}\n")
    address = machines.machines[0]["address"].rpartition(".")[0] + ".1"
    argv = [PROJECT / "lab/run", "python", "-um", "http.server", "--bind", address, "--directory", shelf, str(PORT)]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
        server.stdout.readline()  # it listens
        yield f"http://{address}:{PORT}"
        server.terminate()


@pytest.fixture
def user(installation: Project, machines: Machines, tmp_path: Path) -> Iterator[User]:
    person = User(installation, tmp_path, f"init-{tmp_path.name[5:20].replace('_', '-').strip('-')}")
    person.folder.mkdir()
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/lab").write_text(machines.key)
    (tmp_path / ".ssh/lab").chmod(0o600)
    remove = f"pulumi stack rm --force --yes organization/etcd/{person.stack}"
    person.run(remove)  # a killed test run may have left it
    yield person
    person.run(remove)


def healthy_members(user: User) -> list[str]:
    health = json.loads(user.succeed("$(pulumi stack output etcdctl) endpoint health --cluster -w json 2>/dev/null"))
    return sorted(member["endpoint"] for member in health if member["health"])


def endpoints(machines: Machines) -> list[str]:
    return [f"https://{machine['address']}:2379" for machine in machines.machines[:3]]


def test_hosts_that_are_named_by_address_become_a_cluster(user: User, machines: Machines, mirror: str) -> None:
    *hosts, fourth = (f"root@{machine['address']}" for machine in machines.machines)
    init = (
        f"etcd-cluster init --stack {user.stack} --identity ~/.ssh/lab --release {mirror}/{ARCHIVE} {' '.join(hosts)}"
    )
    unknown = user.run(init)
    assert (unknown.code, unknown.text.count("SHA256:")) == (3, 3), unknown.text
    assert list(user.folder.iterdir()) == []

    printed = user.succeed(f"{init} --yes")
    assert printed.endswith("\n  pulumi up\n")
    assert list(user.config("members")) == ["m1", "m2", "m3"]
    assert "delivery" not in user.config("release")
    assert (user.folder / "requirements.txt").read_text().startswith("./wheels/etcd_cluster-")
    secret_line = machines.key.splitlines()[3]
    assert not [path for path in user.folder.glob("*.*") if path.is_file() and secret_line in path.read_text()]

    user.succeed(UP)
    assert healthy_members(user) == endpoints(machines)

    lines = user.succeed(f"etcd-cluster init --yes --add {fourth} 2>/dev/null")  # with the key of the stack
    added = machines.machines[3]
    assert yaml.safe_load(lines) == {"m4": {"kind": "ssh", "address": added["address"], "host_key": added["host_key"]}}
    assert "is the host of the member m1" in user.run(f"etcd-cluster init --yes --add {hosts[0]}").text


def test_aliases_behind_a_jump_host_become_a_cluster_with_backups(user: User, machines: Machines, mirror: str) -> None:
    *hosts, jump = machines.machines
    for host in hosts:
        lab("machines", "wipe", "--set", machines.name, host["name"])
        # The operator's machine is also the mirror, so this host can neither download nor be reached directly.
        operator = mirror.split("/")[2].partition(":")[0]
        drop = f"ip saddr {operator} tcp dport 22 tcp flags syn reject with tcp reset"
        reject = f"ip daddr {operator} tcp dport {PORT} reject with tcp reset"
        chains = f"chain i {{ type filter hook input priority 0; {drop}; }}; "
        chains += f"chain o {{ type filter hook output priority 0; {reject}; }};"
        machines.run(host["name"], f"nft 'table ip closed {{ {chains} }}'")
        machines.run(jump["name"], f"echo {host['address']} {host['name']}.inside >>/etc/hosts")
    config = f"Host bastion\n  HostName {jump['address']}\n"
    config += "".join(f"Host db-{host['name']}\n  HostName {host['name']}.inside\n" for host in hosts)
    config += "Host db-*\n  ProxyJump bastion\nHost *\n  User admin\n  IdentityFile ~/.ssh/lab\n"
    (user.home / ".ssh/config").write_text(config)
    known = [f"{jump['address']} {jump['host_key']}", *(f"{host['name']}.inside {host['host_key']}" for host in hosts)]
    (user.home / ".ssh/known_hosts").write_text("\n".join([*known, ""]))
    restic = Path(lab("restic").strip()).with_name("restic.deb")

    backup = f"--backup /srv/shared/backups --restic {restic}"
    user.succeed(f"etcd-cluster init --stack {user.stack} --release {mirror} {backup} db-m1 db-m2 db-m3")
    assert user.config("ssh")["jump"] == {"address": jump["address"], "user": "admin", "host_key": jump["host_key"]}
    assert user.config("release")["delivery"] == "push"

    user.succeed(UP)
    assert healthy_members(user) == endpoints(machines)
    user.succeed(f"etcd-cluster backup --stack {user.stack}")
