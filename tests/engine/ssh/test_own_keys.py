"""Each operator logs in with their own SSH key, and the stack contains none of them."""

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from etcd_cluster.ssh.library import asyncssh
from tests.engine.conftest import PROJECT, VERSION, Machines, made
from tests.engine.helpers.members import processes
from tests.engine.helpers.project import Project
from tests.engine.helpers.stack import Run, Stack
from tests.helpers.released import V0_10_0, checkout
from tests.helpers.wrapping import one_line

UP = "pulumi up --yes --skip-preview --suppress-outputs"
UNCHANGED = "pulumi preview --expect-no-changes"
EXPORT = "pulumi stack export --show-secrets"
REMOVE = "pulumi stack rm --force --yes organization/etcd/own-keys"
INIT = f"etcd-cluster init --yes --stack own-keys --release {PROJECT}/.cache/release/{VERSION}"


@dataclass(frozen=True)
class Operator:
    """A person or a CI job with a home directory, and a clone of the project in it."""

    installation: Project
    home: Path

    def run(self, command: str) -> Run:
        return self.installation.run(f"export HOME={shlex.quote(str(self.home))} && cd ~/etcd && {command}")

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.code == 0, f"{command}\n{done.text}"
        return done.text

    def create_key(self, file: str, machines: Machines) -> str:
        """Create a key that the machines accept, and return it."""
        key = asyncssh.generate_private_key("ssh-ed25519")
        key.write_private_key(self.home / file)
        for host in machines.machines:
            machines.run(host["name"], f"echo '{key.export_public_key().decode()}' >>/root/.ssh/authorized_keys")
        return (self.home / file).read_text()

    def clone(self, other: Operator) -> None:
        other.succeed("git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm a")
        self.succeed(f"git clone -q {other.home}/etcd . && cp -a {other.home}/etcd/.venv .")
        self.succeed("pulumi stack select own-keys")


def is_in(text: str, key: str) -> bool:
    return key.splitlines()[4] in text  # this line has the private part


@pytest.fixture
def operators(the_lab: None, tmp_path: Path) -> Iterator[list[Operator]]:  # noqa: ARG001
    installation = Project(tmp_path)
    installation.install()
    people = [Operator(installation, tmp_path / name) for name in ("ana", "bob", "ci")]
    for person in people:
        for folder in (".ssh", "etcd"):
            (person.home / folder).mkdir(parents=True)
    people[0].run(REMOVE)  # a killed test run may have left it
    yield people
    people[0].run(REMOVE)


@pytest.mark.soak
@pytest.mark.parametrize("size", [1, 3])
def test_operators_with_different_keys_share_a_stack(operators: list[Operator], size: int) -> None:
    ana, bob, ci = operators
    with made("ownkeys", size) as machines:
        addresses = [host["address"] for host in machines.machines]
        keys = [ana.create_key(".ssh/id_ed25519", machines), bob.create_key(".ssh/work", machines)]
        keys.append(ci.create_key("deploy", machines))
        # With three hosts, the first is the jump host of the last.
        jump = f"Host {addresses[-1]}\n ProxyJump root@{addresses[0]}\n" if size > 1 else ""
        (ana.home / ".ssh/config").write_text(jump)
        entries = (f"Host db{n}\n HostName {one}\n IdentityFile ~/.ssh/work\n" for n, one in enumerate(addresses))
        (bob.home / ".ssh/config").write_text("".join(entries))

        init = f"{INIT} {' '.join(f'root@{address}' for address in addresses)}"
        refused = ana.run(f"PULUMI_CONFIG_PASSPHRASE= {init}")
        assert (refused.code, "PULUMI_CONFIG_PASSPHRASE is empty" in one_line(refused.text)) == (3, True), refused.text
        ana.succeed(f"{init} && {UP}")
        assert "secure:" not in (ana.home / "etcd/Pulumi.own-keys.yaml").read_text()
        bob.clone(ana)
        bob.succeed(f"{UNCHANGED} && etcd-cluster status --stack own-keys")

        ci.succeed(f"cp -a {bob.home}/etcd/. . && pulumi stack select own-keys")
        assert "there is no SSH key" in one_line(ci.run("etcd-cluster status --stack own-keys").text)
        machines.run("m1", "rm /opt/etcd/releases/*/etcdutl")
        assert "m1: install again" in ci.succeed(f"ssh-agent sh -c 'ssh-add -q - <~/deploy && {UP}'")

        state = ana.succeed(f"{UNCHANGED} >&2 && {EXPORT}")
        assert "PRIVATE KEY" in state
        assert not [key for key in keys if is_in(state, key)]
        bob.succeed("pulumi destroy --yes --skip-preview")
        assert {machines.run(host["name"], "ls /opt/etcd") for host in machines.machines} == {"data\n"}


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
def test_the_key_that_an_earlier_release_stored_is_taken_out_without_a_restart(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    with made("ownkeys", 4) as machines:
        config, names = machines.config("test"), ("m1", "m2", "m3")
        client = config["members"].pop("m4")
        login = {key: client[key] for key in ("address", "host_key")}
        config["members"]["m3"]["jump"] = login
        config["clients"] = {"app": {"hosts": {"m4": login}, "directory": "/etc/app"}}
        stack = Stack("own-keys-released", tmp_path, config)
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("release"), V0_10_0)
        stack.up()
        stack.program = PROJECT
        stack.set_key("certificates.leaf.validity", "365d")  # otherwise, the new default renews the certificates
        assert not re.search("to (replace|delete)", stack.pulumi("preview"))
        assert is_in(stack.pulumi("stack", "export", "--show-secrets"), machines.key)
        stack.up()
        running = processes(machines, *names)

        (tmp_path / ".ssh").mkdir()
        Operator(Project(tmp_path), tmp_path).create_key(".ssh/id_ed25519", machines)
        monkeypatch.setenv("HOME", str(tmp_path))
        stack.pulumi("config", "rm", "--path", "etcd-cluster:ssh.private_key")
        stack.up()
        assert not is_in(stack.pulumi("stack", "export", "--show-secrets"), machines.key)
        stack.pulumi("preview", "--expect-no-changes")
        assert processes(machines, *names) == running
        stack.remove()
