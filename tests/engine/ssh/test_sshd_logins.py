"""Each kind of login, and its bad input, with a real sshd, sudo and PAM on loopback. It needs no machines."""

import asyncio
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError, ScriptError, UnreachableError
from etcd_cluster.project.init import survey
from etcd_cluster.project.init.identities import OWN_KEYS, candidate_keys
from etcd_cluster.ssh import connections, script
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember, SshAccess
from etcd_cluster.workflows.members.relay import RelayConnections
from tests.engine.helpers.sshd import FAILLOCK, FAILLOCK_RECORD, PROXY, running_sshd
from tests.ssh.servers import HOST, LOOPBACK, OTHER, USER, private, public

AUTHORITY, CERTIFIED = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(2))
PASSWORD = "touch /run/leaked # ü'$x"
SETTINGS = """TrustedUserCAKeys /run/authority
HostCertificate /run/key-cert.pub
Subsystem sftp internal-sftp
Match User hop
  AuthorizedKeysFile /run/hop_keys
"""
USERS = f"""
for user in asked free outsider; do useradd -l -m -d /run/$user $user; done
useradd -l -s /usr/sbin/nologin hop
chpasswd -c SHA256 </run/passwords
printf 'asked ALL=(ALL) ALL\\nfree ALL=(ALL) NOPASSWD: ALL\\n' >/etc/sudoers.d/test
mkdir /run/faillock
{FAILLOCK}"""


@dataclass(frozen=True)
class Server:
    folder: Path
    port: int

    def login(self, user: str = "root", **more: Any) -> SshAccess:
        values = {"host_key": public(HOST), "private_key": private(USER), "address": LOOPBACK} | more
        return SshAccess(port=self.port, user=user, **values)

    @property
    def wrong_passwords(self) -> int:
        return sum(file.stat().st_size for file in (self.folder / "faillock").iterdir()) // FAILLOCK_RECORD


@pytest.fixture(scope="module")
def server(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:  # noqa: ARG001
    folder = tmp_path_factory.mktemp("sshd")
    (folder / "authority").write_text(public(AUTHORITY))
    (folder / "hop_keys").write_text(public(OTHER))
    (folder / "passwords").write_text(f"asked:{PASSWORD}\noutsider:{PASSWORD}\n")
    AUTHORITY.generate_host_certificate(HOST, "host", principals=[LOOPBACK]).write_certificate(folder / "key-cert.pub")
    with running_sshd(folder, SETTINGS, USERS) as port:
        yield Server(folder, port)


@pytest.fixture(autouse=True)
def ssh_folder(server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    for file in (server.folder / "faillock").iterdir():
        file.unlink()
    (tmp_path / ".ssh").mkdir()
    return tmp_path / ".ssh"


def connected(login: SshAccess, **limits: float) -> RelayConnections:
    member = DesiredMember(name="m1", address="192.0.2.1", host=login, host_identity="")
    return RelayConnections((member,), DesiredLimits(**limits), patience=0)


async def ask_user(login: SshAccess, **limits: float) -> str:
    async with connected(login, **limits) as hosts:
        await hosts.run("m1", Script("clock", is_repeated=True))
        return (await hosts.install("m1", [], "id -un >&2")).strip()


def user_of(login: SshAccess, **limits: float) -> str:
    """As whom scripts run."""
    return asyncio.run(ask_user(login, **limits))


def certify(ssh_folder: Path, **validity: str) -> str:
    CERTIFIED.write_private_key(ssh_folder / "work")
    certificate = AUTHORITY.generate_user_certificate(CERTIFIED, "me", principals=["root"], **validity)
    certificate.write_certificate(ssh_folder / "work-cert.pub")
    return "~/.ssh/work-cert.pub"


@contextmanager
def agent_with(ssh_folder: Path, *keys: asyncssh.SSHKey) -> Iterator[str]:
    with subprocess.Popen(["ssh-agent", "-D", "-a", ssh_folder / "a"], stdout=subprocess.PIPE) as agent:
        try:
            agent.stdout.readline()
            environment = os.environ | {"SSH_AUTH_SOCK": str(ssh_folder / "a")}
            for key in keys:
                subprocess.run(["ssh-add", "-q", "-"], input=key.export_private_key(), env=environment, check=True)
            yield "~/.ssh/a"
        finally:
            agent.terminate()


@pytest.mark.parametrize("user", ["asked", "free"])
def test_the_password_goes_only_to_a_sudo_that_asks(server: Server, user: str) -> None:
    assert user_of(server.login(user, sudo_password=PASSWORD)) == "root"
    assert not (server.folder / "leaked").exists()
    assert server.wrong_passwords == 0


def test_a_wrong_password_is_tried_once_by_all_runs_together(server: Server) -> None:
    wrong = server.login("asked", sudo_password="previous")

    async def several_runs() -> list[Any]:
        return await asyncio.gather(*(ask_user(wrong) for _ in range(4)), return_exceptions=True)

    errors = asyncio.run(several_runs())
    assert all(error.refused and "sudo does not accept the password of asked" in error.reason for error in errors)
    assert server.wrong_passwords == 1
    assert user_of(server.login("asked", sudo_password=PASSWORD)) == "root"

    Path(errors[0].reason.rpartition("until you delete ")[2]).expanduser().unlink()
    asyncio.run(several_runs())
    assert server.wrong_passwords == 2


def test_a_user_that_sudoers_does_not_have_is_not_told_to_correct_the_password(server: Server) -> None:
    with pytest.raises(UnreachableError, match=r"outsider cannot use sudo .* Allow all commands in sudoers"):
        user_of(server.login("outsider", sudo_password=PASSWORD))


def test_a_file_and_a_script_pass_a_proxy_command_two_jump_hosts_and_sudo(server: Server, tmp_path: Path) -> None:
    first = server.login("hop", private_key=private(OTHER), proxy_command=PROXY)
    second = server.login("free", address="localhost", jump=first)
    (tmp_path / "file").write_text("content")

    async def install() -> str:
        async with connected(server.login("asked", sudo_password=PASSWORD, jump=second)) as hosts:
            await hosts.upload("m1", str(tmp_path / "file"), ".upload")
            return await hosts.install("m1", ["", "a 'b", "~/.upload"], 'echo "$1|$2|$(cat "$3")" >&2')

    assert asyncio.run(install()) == "|a 'b|content\n"


@pytest.mark.parametrize(
    ("command", "cause"),
    [
        (
            "no-such-proxy %h",
            "no access .+ proxy command failed on this machine: it cannot start.+no-such-proxy: not found",
        ),
        (
            "sh -c 'echo token of %r expired >&2; exit 1'",
            "proxy command failed .+ exited before the login .+token of root expired",
        ),
    ],
)
def test_a_proxy_command_that_fails_is_named_with_its_output(server: Server, command: str, cause: str) -> None:
    with pytest.raises(UnreachableError, match=cause):
        user_of(server.login(proxy_command=command))


def test_a_proxy_command_that_hangs_is_named_and_ended(server: Server, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(connections, "ATTEMPT", 1.0)
    with pytest.raises(UnreachableError, match=r"proxy command failed .* no answer through it within 1 s"):
        user_of(server.login(proxy_command="trap '' HUP; flock ~/running sleep 120"), observe=1)
    subprocess.run(["flock", "--wait", "30", tmp_path / "running", "true"], check=True)


def test_an_expired_certificate_is_named_and_its_successor_needs_no_change(server: Server, ssh_folder: Path) -> None:
    login = server.login(private_key=None, identity_file="~/.ssh/work-cert.pub")
    with pytest.raises(UnreachableError, match=r"no access .+ has no file ~/.ssh/work-cert.pub"):
        user_of(login)
    certify(ssh_folder, valid_after="-2h", valid_before="-1h")
    with pytest.raises(UnreachableError, match=r"no access .+ certificate ~/.ssh/work-cert.pub has expired"):
        user_of(login)
    certify(ssh_folder)
    assert user_of(login) == "root"


def test_a_full_agent_signs_for_the_identity_file(server: Server, ssh_folder: Path) -> None:
    file = certify(ssh_folder)
    (ssh_folder / "work").unlink()
    others = [asyncssh.generate_private_key("ssh-ed25519") for _ in range(6)]
    with agent_with(ssh_folder, *others, CERTIFIED) as agent:
        with pytest.raises(UnreachableError, match="more keys than sshd tries"):
            user_of(server.login(private_key=None, agent=agent))
        assert user_of(server.login(private_key=None, agent=agent, identity_file=file)) == "root"


@pytest.mark.parametrize(("death", "code"), [("exit 127", 127), ("kill -KILL $$", 137)])
def test_a_script_that_dies_is_not_an_unreachable_host(server: Server, tmp_path, monkeypatch, death, code) -> None:
    (tmp_path / "dying.sh").write_text(f"echo ready\nread -r _ <&3 || true\necho last words >&2\n{death}\n")
    monkeypatch.setattr(script, "FOLDER", tmp_path)
    error = rf"the script 'dying' failed \(exit code {code}\): last words"

    async def use() -> None:
        async with connected(server.login()) as hosts:
            session = await hosts.open_session("m1", Script("dying"))
            with pytest.raises(ScriptError, match=error):
                await session.ask("facts", 30)
            with pytest.raises(ScriptError, match=error):
                await hosts.run("m1", Script("dying"))

    asyncio.run(use())


def surveyed(server: Server, ssh_folder: Path, config: str, known: str = f"* {public(HOST)}") -> survey.Survey:
    """What `init` finds for the host db."""
    if not (ssh_folder / "id_ed25519").exists():
        USER.write_private_key(ssh_folder / "id_ed25519")
    (ssh_folder / "config").write_text(f"Host db\n{config}\nHost *\nHostName {LOOPBACK}\nPort {server.port}\n")
    (ssh_folder / "known_hosts").write_text(f"{known}\n")
    hosts = survey.resolve_hosts(["db"])
    found = survey.Survey(candidate_keys(None, hosts), yes=False)
    found.trust_hosts(hosts)
    found.describe_hosts(hosts)
    return found


def test_init_pins_a_host_key_that_a_known_authority_has_signed_for_this_name(server: Server, ssh_folder: Path) -> None:
    known = f"@cert-authority * {public(AUTHORITY)}"
    assert list(surveyed(server, ssh_folder, f"ProxyCommand {PROXY}", known).trusted.values()) == [public(HOST)]
    for config, lines in [
        ("HostKeyAlias other", known),
        ("", f"@cert-authority * {public(OTHER)}"),
        ("", f"{known}\n@revoked * {public(AUTHORITY)}"),
    ]:
        with pytest.raises(RefusalError, match="known_hosts does not have"):
            surveyed(server, ssh_folder, config, lines)


def test_init_finds_the_key_of_each_hop_and_names_an_expired_certificate(server: Server, ssh_folder: Path) -> None:
    OTHER.write_private_key(ssh_folder / "gate")
    config = "ProxyJump hop@a,free@b\nIdentityFile ~/.ssh/work\nHost a\nIdentityFile ~/.ssh/gate"
    certificate = certify(ssh_folder)
    keys = {hop.alias: key.name for hop, key in surveyed(server, ssh_folder, config).keys.items()}
    assert keys == {"a": "~/.ssh/gate", "b": OWN_KEYS.name, "db": certificate}
    certify(ssh_folder, valid_after="-2h", valid_before="-1h")
    OTHER.write_private_key(ssh_folder / "id_ed25519")  # root does not accept it
    with pytest.raises(OperationError, match=f"{certificate} has expired"):
        surveyed(server, ssh_folder, "IdentityFile ~/.ssh/work")


def test_init_uses_an_identity_agent_and_a_certificate_file(server: Server, ssh_folder: Path) -> None:
    certify(ssh_folder)
    (ssh_folder / "work-cert.pub").rename(ssh_folder / "signed")
    [key] = surveyed(server, ssh_folder, "CertificateFile ~/.ssh/signed\nIdentityFile ~/.ssh/work").keys.values()
    assert key.identity_file == "~/.ssh/signed"
    with agent_with(ssh_folder, USER) as agent:
        [key] = surveyed(server, ssh_folder, f"IdentityAgent {agent}").keys.values()
    assert key == OWN_KEYS


def test_init_asks_for_the_password_of_sudo_only_in_a_terminal(server: Server, ssh_folder: Path, monkeypatch) -> None:
    with pytest.raises(OperationError, match="--sudo-password-file"):
        surveyed(server, ssh_folder, "User asked")
    answers = iter(["mistyped", PASSWORD])
    monkeypatch.setattr(survey, "is_terminal", lambda: True)
    monkeypatch.setattr(survey, "ask_secret", lambda _: next(answers))
    with pytest.raises(OperationError, match=r"does not accept the password of asked .*\. Give the right"):
        surveyed(server, ssh_folder, "User asked")
    assert surveyed(server, ssh_folder, "User asked").sudo_password.get_secret_value() == PASSWORD
    assert server.wrong_passwords == 1


def test_a_host_without_a_common_key_exchange_gets_the_line_for_its_sshd(
    ssh_folder: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    folder = tmp_path_factory.mktemp("algorithms")
    advice = "offers sntrup761x25519-sha512. Add curve25519-sha256 .*to KexAlgorithms"
    with running_sshd(folder, "KexAlgorithms sntrup761x25519-sha512") as port:
        with pytest.raises(UnreachableError, match=f"no access to the host: .*{advice}"):
            user_of(Server(folder, port).login())
        with pytest.raises(OperationError, match=advice) as at_init:
            surveyed(Server(folder, port), ssh_folder, "")
    assert "reachable" not in str(at_init.value)
    assert "answers" not in str(at_init.value)


def test_a_host_without_the_type_of_its_pinned_key_has_another_host_key(server: Server) -> None:
    pinned = asyncssh.generate_private_key("ecdsa-sha2-nistp256")
    with pytest.raises(UnreachableError, match="another SSH host key"):
        user_of(server.login(host_key=public(pinned)))
