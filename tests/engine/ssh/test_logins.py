"""A cluster on hosts with the logins of a company, from `init` to `destroy`."""

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.engine.conftest import PROJECT, VERSION, Machines, lab, made
from tests.engine.helpers.project import Project
from tests.engine.helpers.sshd import FAILLOCK, FAILLOCK_RECORD, PROXY
from tests.engine.helpers.stack import Run
from tests.helpers.wrapping import one_line

UP = "pulumi up --yes --skip-preview --suppress-outputs"
DESTROY = "pulumi destroy --yes --skip-preview --suppress-outputs"
INIT = f"etcd-cluster init --stack logins --release {PROJECT}/.cache/release/{VERSION}"
STATUS = "etcd-cluster status --stack logins"
MEMBERS = ("m1", "m2", "m3")
WRONG = "sudo does not accept the password of admin"


@dataclass(frozen=True)
class Operator:
    """A person with an own home directory, and a project in it."""

    home: Path
    stack = "logins"

    @property
    def folder(self) -> Path:
        return self.home / "etcd"

    def run(self, command: str) -> Run:
        home = shlex.quote(str(self.home))
        done = Project(self.home).run(f"export HOME={home} XDG_STATE_HOME={home} && cd etcd && {command}")
        with (self.home / "log").open("a") as log:
            log.write(f"$ {command}\n{done.text}")
        return done

    def succeed(self, command: str) -> str:
        done = self.run(command)
        assert done.code == 0, f"{command}\n{done.text}"
        return done.text

    def fail(self, command: str) -> str:
        done = self.run(command)
        assert done.code != 0, f"{command}\n{done.text}"
        return one_line(done.text)


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """m1 has sudo-rs. m4 is the jump host, and the host of a client."""
    with made("logins", 4, stand_ins=("ubuntu",)) as those:
        yield those


@pytest.fixture
def user(machines: Machines, tmp_path: Path) -> Iterator[Operator]:
    Project(tmp_path).install()
    person = Operator(tmp_path)
    person.folder.mkdir()
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/lab").write_text(machines.key)
    remove = f"pulumi stack rm --force --yes organization/etcd/{person.stack}"
    person.run(remove)  # a killed test run may have left it
    yield person
    person.run(remove)


def wrong_passwords(machines: Machines) -> list[int]:
    return [int(machines.run(name, "cat /run/faillock/admin | wc -c")) // FAILLOCK_RECORD for name in MEMBERS]


def require_password(machines: Machines, password: str, *names: str) -> None:
    for name in names:
        sudoers = "echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin"
        machines.run(name, f"mkdir -p /run/faillock && echo admin:{password} | chpasswd && {sudoers} && {FAILLOCK}")


def store_password(user: Operator, password: str, key: str = "sudo_password") -> None:
    user.succeed(f"echo {password} | pulumi config set --secret --path etcd-cluster:ssh.{key}")


def change_config(user: Operator, **values: Any) -> None:
    file = user.folder / f"Pulumi.{user.stack}.yaml"
    content = yaml.safe_load(file.read_text())
    content["config"] |= {f"etcd-cluster:{key}": value for key, value in values.items()}
    file.write_text(yaml.safe_dump(content))


def etcd_processes(machines: Machines) -> list[str]:
    return [machines.run(name, "systemctl show -p InvocationID -p ActiveState etcd") for name in MEMBERS]


def company_logins(user: Operator, machines: Machines) -> None:
    """m1 is behind a proxy command, m2 behind a jump host with its own key, and m3 behind two. m3 needs a certificate.

    sudo needs a password, and known_hosts has only an authority for m1.
    """
    m1, m2, m3, m4 = machines.machines
    ssh = user.home / ".ssh"
    (ssh / "m1.pub").write_text(m1["host_key"])
    user.succeed(
        "cd ~/.ssh && for key in authority gate work; do ssh-keygen -qt ed25519 -N '' -f $key; done"
        " && ssh-keygen -qs authority -I me -n admin work.pub && ssh-keygen -qs authority -I m1 -h -n db-m1 m1.pub"
    )
    authority, gate, certificate = ((ssh / f"{name}.pub").read_text() for name in ("authority", "gate", "m1-cert"))
    setting = "echo HostCertificate /etc/ssh/cert.pub >/etc/ssh/sshd_config.d/cert.conf"
    machines.run("m1", f"echo '{certificate}' >/etc/ssh/cert.pub && {setting} && systemctl restart ssh")
    machines.run("m3", f"echo 'cert-authority {authority}' >~admin/.ssh/authorized_keys")
    machines.run(
        "m4", f"useradd -ms /usr/sbin/nologin hop; mkdir -p ~hop/.ssh; echo '{gate}' >~hop/.ssh/authorized_keys"
    )
    machines.run("m4", f"echo {m4['address']} inner.inside >>/etc/hosts")
    require_password(machines, "0123", "m1", "m2", "m3", "m4")
    (ssh / "config").write_text(
        f"Host db-m1\n ProxyCommand {PROXY.replace('%h', m1['address'])}\n"
        f"Host db-m2\n HostName {m2['address']}\n ProxyJump gate\n"
        f"Host db-m3\n HostName {m3['address']}\n ProxyJump gate,inner.inside\n IdentityFile ~/.ssh/work\n"
        f"Host gate\n HostName {m4['address']}\n User hop\n IdentityFile ~/.ssh/gate\n"
        "Host *\n User admin\n IdentityFile ~/.ssh/lab\n"
    )
    known = "".join(f"{host['address']} {host['host_key']}\n" for host in (m2, m3, m4))
    (ssh / "known_hosts").write_text(f"{known}inner.inside {m4['host_key']}\n@cert-authority db-* {authority}")


@pytest.mark.soak
def test_each_login_works_from_init_to_destroy_with_a_changed_password(user: Operator, machines: Machines) -> None:
    company_logins(user, machines)
    user.succeed(f"{INIT} --sudo-password-file <(echo 0123) db-m1 db-m2 db-m3")
    for name in ("config", "known_hosts"):  # the stack has the settings, and the paths of the keys
        (user.home / ".ssh" / name).unlink()
    m1, *_, m4 = machines.machines
    host = {"address": m4["address"], "host_key": m4["host_key"], "user": "admin", "identity_file": "~/.ssh/lab"}
    change_config(user, clients={"app": {"directory": "/etc/app", "hosts": {"m4": host | {"proxy_command": PROXY}}}})
    require_password(machines, "of-the-client", "m4")
    store_password(user, "of-the-client", "sudo_passwords.m4")
    printed = user.succeed(UP) + user.succeed(STATUS) + user.succeed("pulumi stack export")
    assert "of-the-client" not in printed
    assert machines.key.splitlines()[3] not in printed
    assert m1["address"] in machines.run("m4", "cat /etc/app/endpoints")

    require_password(machines, "changed", *MEMBERS)
    assert WRONG in user.fail(DESTROY)
    assert list(user.folder.glob(".clients/logins/*/*.key"))
    assert wrong_passwords(machines) == [1, 1, 1]
    store_password(user, "changed")
    user.succeed(DESTROY)
    assert wrong_passwords(machines) == [1, 1, 1]
    assert all("ActiveState=inactive" in unit for unit in etcd_processes(machines))


@pytest.mark.soak
def test_a_running_cluster_changes_its_login_without_a_restart(user: Operator, machines: Machines) -> None:
    hosts = " ".join(f"admin@{machine['address']}" for machine in machines.machines[:3])
    user.succeed(f"{INIT} --yes --identity ~/.ssh/lab {hosts}")
    user.succeed(UP)
    processes = etcd_processes(machines)

    require_password(machines, "first", *MEMBERS)
    store_password(user, "mistyped")
    assert WRONG in user.fail(UP)
    assert wrong_passwords(machines) == [1, 1, 1]
    store_password(user, "first")
    user.succeed(UP)
    user.succeed("pulumi preview --expect-no-changes")
    assert machines.run("m2", "find ~admin -name '*.archive'") == ""

    require_password(machines, "second", *MEMBERS)
    assert WRONG in user.fail(DESTROY)
    assert list(user.folder.glob(".clients/logins/*/*.key"))
    assert wrong_passwords(machines) == [2, 2, 2]
    store_password(user, "second")
    machines.run("m2", "rm /opt/etcd/releases/*/etcdutl")
    assert "m2: install again" in user.succeed(UP)

    for name in MEMBERS:
        machines.run(name, "echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
    user.succeed("pulumi config rm --path etcd-cluster:ssh.sudo_password")
    user.succeed(UP)
    user.succeed(STATUS)
    assert etcd_processes(machines) == processes

    # A host that is down keeps its previous resources, and so does not stop the others.
    lab("machines", "kill", "--set", machines.name, "m3")
    store_password(user, "second")
    output = user.run(UP).text
    assert "unreachable" in output
    assert not re.search(r"-m3-\S+ \*\*\w+ failed\*\*", output)
    lab("machines", "start", "--set", machines.name, "m3")
    user.succeed(UP)
    user.succeed("pulumi preview --expect-no-changes")
    assert etcd_processes(machines)[:2] == processes[:2]
