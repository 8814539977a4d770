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
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import Run

ARCHIVE = f"etcd-v{VERSION}-linux-amd64.tar.gz"
PORT = 8037
UP = "pulumi up --yes --skip-preview --suppress-outputs"
CLIENT = 'etcdctl --endpoints "$(cat endpoints)" --cacert ca.crt --cert client.crt --key client.key'
STARTED = "systemctl show -p InvocationID etcd"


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

    def configure(self, values: dict[str, str]) -> None:
        options = [f"--plaintext=etcd-cluster:{key}={value}" for key, value in values.items()]
        self.succeed(f"pulumi config set-all --path {shlex.join(options)}")


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Three machines for members, each with another system, and a fourth as jump host and for a client."""
    with made("init", 4, stand_ins=("el", "ubuntu")) as those:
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


@pytest.mark.soak
def test_hosts_that_are_named_by_address_become_a_cluster(user: User, machines: Machines, mirror: str) -> None:
    *hosts, fourth = (f"root@{machine['address']}" for machine in machines.machines)
    init = (
        f"etcd-cluster init --stack {user.stack} --identity ~/.ssh/lab --release {mirror}/{ARCHIVE} {' '.join(hosts)}"
    )
    unknown = user.run(init)
    assert (unknown.code, unknown.text.count("SHA256:")) == (3, 3), unknown.text
    assert list(user.folder.iterdir()) == []

    printed = user.succeed(f"{init} --yes --open-firewall")
    assert printed.endswith(f"\n  pulumi up --suppress-outputs --stack {user.stack}\n")
    assert list(user.config("members")) == ["m1", "m2", "m3"]
    assert "delivery" not in user.config("release")
    assert (user.folder / "requirements.txt").read_text().startswith("./wheels/etcd_cluster-")
    secret_line = machines.key.splitlines()[3]
    assert not [path for path in user.folder.glob("*.*") if path.is_file() and secret_line in path.read_text()]

    user.succeed(UP)
    assert healthy_members(user) == endpoints(machines)

    lines = user.succeed(f"etcd-cluster init --yes --add {fourth} 2>/dev/null")  # with the identity_file of the stack
    added = machines.machines[3]
    assert yaml.safe_load(lines) == {"m4": {"kind": "ssh", "address": added["address"], "host_key": added["host_key"]}}
    assert "is the host of the member m1" in user.run(f"etcd-cluster init --yes --add {hosts[0]}").text


def create_from_aliases_behind_a_jump_host(user: User, machines: Machines, mirror: str) -> None:
    *hosts, jump = machines.machines
    for host in hosts:
        lab("machines", "wipe", "--set", machines.name, host["name"])
    machines.run("m2", "echo admin:of-ubuntu | chpasswd && echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin")
    for host in hosts:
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
    options = f"{backup} --open-firewall --sudo-password-file <(echo of-ubuntu)"
    user.succeed(f"etcd-cluster init --stack {user.stack} --release {mirror} {options} db-m1 db-m2 db-m3")
    login = {"user": "admin", "identity_file": "~/.ssh/lab"}
    assert user.config("ssh")["jump"] == {"address": jump["address"], "host_key": jump["host_key"], **login}
    assert user.config("release")["delivery"] == "push"

    user.succeed(UP)
    assert healthy_members(user) == endpoints(machines)


def on_member(machines: Machines, name: str, command: str) -> str:
    """Only the jump host reaches the SSH server of a member."""
    return machines.run("m4", f"ssh {name}.inside {shlex.quote(command)}")


def on_client(machines: Machines, arguments: str) -> str:
    return machines.run("m4", f"cd /etc/app && {CLIENT} {arguments} 2>&1")


def add_a_client_and_change_a_setting(user: User, machines: Machines) -> None:
    *hosts, client = machines.machines
    names = [host["name"] for host in hosts]
    known = (user.home / ".ssh/known_hosts").read_text()
    machines.run("m4", f"umask 077; echo '{machines.key}' >.ssh/id_ed25519; echo '{known}' >.ssh/known_hosts")
    machines.run("m4", "scp m3.inside:/opt/etcd/current/bin/etcdctl /usr/local/bin/")
    before = {on_member(machines, name, STARTED) for name in names}
    user.configure(
        {f"members.{name}.endpoint_name": f"{name}.inside" for name in names}
        | {f"clients.app.hosts.app.{key}": client[key] for key in ("address", "host_key")}
        | {"clients.app.directory": "/etc/app", "clients.app.check": f"{CLIENT} get key", "settings.quota": "1GiB"}
    )
    user.succeed(UP)
    assert before.isdisjoint(on_member(machines, name, STARTED) for name in names)
    health = on_client(machines, "endpoint health")
    assert all(f"https://{name}.inside:2379 is healthy" in health for name in names), health


def back_up_and_restore(user: User, machines: Machines) -> None:
    on_client(machines, "put key saved")
    user.succeed(f"etcd-cluster backup --stack {user.stack}")
    user.succeed(f"etcd-cluster drill --stack {user.stack}")
    for stand_in in ("m1", "m2"):  # the commands choose one host
        on_member(machines, stand_in, "cd /opt/etcd && backup/bin/backup now && backup/bin/drill && check/defrag")
    on_client(machines, "put key lost")
    user.succeed(f"etcd-cluster restore --yes --stack {user.stack}")
    assert on_client(machines, "get key --print-value-only") == "saved\n"


@pytest.mark.soak
def test_three_systems_serve_a_client_by_name_from_init_to_destroy(user: User, machines: Machines, mirror: str) -> None:
    create_from_aliases_behind_a_jump_host(user, machines, mirror)
    add_a_client_and_change_a_setting(user, machines)
    back_up_and_restore(user, machines)
    rules = "firewall-cmd --list-rich-rules; firewall-cmd --permanent --list-rich-rules"
    assert "2379" in on_member(machines, "m1", rules)
    user.succeed("pulumi destroy --yes --skip-preview")
    assert on_member(machines, "m1", rules).strip() == ""
