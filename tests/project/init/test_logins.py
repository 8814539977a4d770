"""Hosts are named as for ssh, and their keys come from known_hosts. The real OpenSSH reads both files."""

import asyncio
import io
import os
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError, StoppedError
from etcd_cluster.project.init import host_keys
from etcd_cluster.project.init.identities import OWN_KEYS, candidate_keys
from etcd_cluster.project.init.logins import key_choices
from etcd_cluster.project.init.survey import Survey, resolve_hosts
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.openssh import resolve_destination
from tests.helpers import fido

ED25519, OTHER = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(2))
ECDSA = asyncssh.generate_private_key("ecdsa-sha2-nistp256")
RSA, OTHER_RSA = (asyncssh.generate_private_key("ssh-rsa") for _ in range(2))
Serve = Callable[..., str]

pytestmark = pytest.mark.needs("ssh", "ssh-keygen")


def public(key: asyncssh.SSHKey) -> str:
    return key.export_public_key().decode().strip()


@pytest.fixture
def serve(ssh_folder: Path) -> Iterator[Serve]:
    """Starts an SSH server with these host keys, which accepts no login. Returns its name."""
    (ssh_folder / "id_ed25519").write_bytes(OTHER.export_private_key())
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever)
    thread.start()
    servers = []

    async def listen(keys: tuple[asyncssh.SSHKey, ...]) -> str:
        accepted = asyncssh.import_authorized_keys(public(ECDSA))
        servers.append(await asyncssh.listen("127.0.0.1", 0, server_host_keys=[*keys], authorized_client_keys=accepted))
        return f"127.0.0.1:{servers[-1].get_port()}"

    async def close() -> None:
        for server in servers:
            server.close()
        await asyncio.sleep(0.05)  # the servers see that their clients have gone

    yield lambda *keys: asyncio.run_coroutine_threadsafe(listen(keys), loop).result()
    asyncio.run_coroutine_threadsafe(close(), loop).result()
    loop.call_soon_threadsafe(loop.stop)
    thread.join()
    loop.close()


def remember(ssh_folder: Path, host: str, key: asyncssh.SSHKey, marker: str = "") -> None:
    with (ssh_folder / "known_hosts").open("a") as file:
        file.write(f"{marker}[127.0.0.1]:{host.partition(':')[2]} {public(key)}\n")


def trusting(*typed: str, yes: bool = False) -> Survey:
    hosts = resolve_hosts(typed)
    survey = Survey(candidate_keys(None, hosts), yes=yes)
    survey.trust_hosts(hosts)
    return survey


def trusted_keys(*typed: str, yes: bool = False) -> list[str]:
    return list(trusting(*typed, yes=yes).trusted.values())


@pytest.mark.parametrize(
    ("typed", "login"),
    [
        ("db1", ("ops", "192.0.2.11", 2222)),
        ("root@db1:22", ("root", "192.0.2.11", 22)),
        ("ssh://root@192.0.2.12", ("root", "192.0.2.12", 22)),
        ("root@2001:db8::1", ("root", "2001:db8::1", 22)),
        ("root@[2001:db8::1]:23", ("root", "2001:db8::1", 23)),
    ],
)
def test_the_command_line_overrides_the_ssh_config(ssh_folder: Path, typed: str, login: tuple) -> None:
    (ssh_folder / "config").write_text("Host db1\n HostName 192.0.2.11\n User ops\n Port 2222\n")
    host = resolve_destination(typed)
    assert (host.user, host.hostname, host.port) == login


def test_an_alias_has_its_key_and_its_jump_host(ssh_folder: Path) -> None:
    config = "Host db1\n ProxyJump me@gate:23\n IdentityFile ~/.ssh/%h.key\nHost gate\n HostName 192.0.2.9\n"
    (ssh_folder / "config").write_text(config)
    host = resolve_destination("db1")
    assert host.identity_files == (ssh_folder / "db1.key",)
    assert (host.jump.user, host.jump.hostname, host.jump.port) == ("me", "192.0.2.9", 23)


def test_only_the_first_jump_host_of_a_list_has_its_own_way(ssh_folder: Path) -> None:
    config = "Host db1\n ProxyJump b,c\nHost b\n ProxyJump a\nHost a c\n ProxyCommand connect %n %h 5%%\n"
    (ssh_folder / "config").write_text(config)
    hops = [(hop.alias, hop.proxy_command) for hop in resolve_destination("db1").hops]
    assert hops == [("a", "connect a %h 5%%"), ("b", None), ("c", None), ("db1", None)]


@pytest.mark.parametrize(
    ("setting", "error"),
    [("ProxyJump a\nHost a\n ProxyJump db1", "form a loop"), ("ProxyCommand x\n ProxyUseFdpass yes", "ProxyUseFdpass")],
)
def test_a_login_that_a_stack_cannot_repeat_is_refused(ssh_folder: Path, setting: str, error: str) -> None:
    (ssh_folder / "config").write_text(f"Host db1\n {setting}\n")
    with pytest.raises(OperationError, match=error):
        resolve_destination("db1")


@pytest.mark.parametrize("typed", ["-v", "db1:port", "root@", "db1;true", "db1:99999"])
def test_what_is_no_host_is_not_valid(typed: str) -> None:
    with pytest.raises(InvalidInputError):
        resolve_destination(typed)


def test_a_key_of_a_hashed_known_hosts_file_needs_no_yes_and_its_type_is_kept(ssh_folder: Path, serve: Serve) -> None:
    host = serve(ED25519, ECDSA)
    remember(ssh_folder, host, ECDSA)
    subprocess.run(["ssh-keygen", "-H", "-f", ssh_folder / "known_hosts"], check=True, capture_output=True)
    assert trusted_keys(host) == [public(ECDSA)]


def test_an_unknown_key_is_shown_and_needs_a_yes(serve: Serve, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    host = serve(ECDSA, ED25519)
    with pytest.raises(RefusalError, match="--yes") as refusal:
        trusted_keys(host)
    assert ED25519.get_fingerprint() in str(refusal.value)
    assert trusted_keys(host, yes=True) == [public(ED25519)]
    assert ED25519.get_fingerprint() in capsys.readouterr().err

    monkeypatch.setattr(host_keys, "is_terminal", lambda: True)
    monkeypatch.setattr("sys.stdin", io.StringIO(" Yes\n\n"))
    assert trusted_keys(host) == [public(ED25519)]
    with pytest.raises(StoppedError, match="not trusted"):
        trusted_keys(host)


@pytest.mark.parametrize("known", [OTHER, ECDSA, OTHER_RSA], ids=["same type", "other type", "rsa"])
def test_a_key_that_contradicts_known_hosts_is_refused_also_with_yes(ssh_folder: Path, serve: Serve, known) -> None:
    host = serve(ED25519, RSA)
    remember(ssh_folder, host, known)
    with pytest.raises(RefusalError, match=r"another host key(.|\n)+ssh-keygen -R"):
        trusted_keys(host, yes=True)


def test_a_revoked_key_is_refused_also_with_yes(ssh_folder: Path, serve: Serve) -> None:
    host = serve(ED25519)
    remember(ssh_folder, host, ED25519)
    remember(ssh_folder, host, ED25519, "@revoked ")
    with pytest.raises(RefusalError, match="revoked"):
        trusted_keys(host, yes=True)


def test_a_known_rsa_key_does_not_prove_the_key_that_is_pinned(ssh_folder: Path, serve: Serve) -> None:
    host = serve(ED25519, RSA)
    remember(ssh_folder, host, RSA)
    with pytest.raises(RefusalError, match="known_hosts does not have"):
        trusted_keys(host)


def test_one_host_under_two_names_is_not_valid(ssh_folder: Path, serve: Serve) -> None:
    (ssh_folder / "config").write_text("Host db1\n HostName 192.0.2.11\n")
    with pytest.raises(InvalidInputError, match=r"db1 and 192\.0\.2\.11 are the same host"):
        resolve_hosts(["db1", "192.0.2.11"])
    with pytest.raises(InvalidInputError, match="they have the same host key"):
        trusted_keys(serve(ED25519), serve(ED25519), yes=True)


def test_all_hosts_that_cannot_be_used_are_named_at_once(serve: Serve) -> None:
    only_rsa = serve(RSA)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        silent = f"127.0.0.1:{closed.getsockname()[1]}"
        with pytest.raises(
            OperationError, match=f"{silent} .+ refused.\n{only_rsa} .+\nOn the host, run as root:\n  ssh-keygen -A"
        ):
            trusted_keys(serve(ED25519), silent, only_rsa, yes=True)


def test_a_refused_login_names_the_user_and_the_keys(serve: Serve) -> None:
    survey = trusting(f"ops@{serve(ED25519)}", yes=True)
    with pytest.raises(OperationError, match=r"user ops .+ rejects(.|\n)+tried: the SSH agent and the default key"):
        survey.describe_hosts(list(survey.trusted))


def test_a_key_with_a_passphrase_needs_an_agent(ssh_folder: Path) -> None:
    (ssh_folder / "id_ed25519").write_bytes(OTHER.export_private_key("pkcs8-pem", "passphrase"))
    for identity in (None, "~/.ssh/id_ed25519"):
        with pytest.raises(RefusalError, match=r"ssh-add ~/.ssh/id_ed25519"):
            candidate_keys(identity, resolve_hosts(["db1"]))


@pytest.mark.parametrize("identity", [None, "~/.ssh/id_ed25519_sk"])
def test_a_fido_key_without_an_agent_is_named_with_the_command_that_loads_it(ssh_folder: Path, identity) -> None:
    (ssh_folder / "id_ed25519_sk").write_text(fido.private_key())
    with pytest.raises(RefusalError, match=r"(?s)id_ed25519_sk is a FIDO key.*ssh-add ~/\.ssh/id_ed25519_sk$"):
        candidate_keys(identity, resolve_hosts(["root@192.0.2.1"]))


def test_a_fido_key_beside_another_key_is_not_tried(ssh_folder: Path) -> None:
    (ssh_folder / "id_ed25519_sk").write_text(fido.private_key())
    (ssh_folder / "id_ed25519").write_bytes(OTHER.export_private_key())
    [keys] = candidate_keys(None, resolve_hosts(["root@192.0.2.1"])).values()
    assert keys == [OWN_KEYS]


@pytest.mark.parametrize(
    ("file", "identity", "written"),
    [
        ("id_ecdsa", None, {}),
        ("work", None, {"identity_file": "~/.ssh/work"}),
        ("other", "key", {"identity_file": "~/etcd/key"}),
    ],
)
def test_a_stack_gets_at_most_the_path_of_a_key(ssh_folder: Path, serve: Serve, file, identity, written) -> None:
    typed = serve(ED25519)
    ECDSA.write_private_key(ssh_folder / file)
    Path("key").write_bytes(ECDSA.export_private_key())
    (ssh_folder / "config").write_text("IdentityFile ~/.ssh/work\nIdentityFile ~/.ssh/id_ecdsa\n")
    [host] = resolve_hosts([typed])
    survey = Survey(candidate_keys(identity, [host]), yes=True)
    survey.trust_jumps([host])
    assert key_choices(survey.keys, {}) == {host: written}


@pytest.mark.parametrize("setting", ["UserKnownHostsFile", "GlobalKnownHostsFile"])
@pytest.mark.parametrize("name", ["my hosts", "a  b c ", "tab\there", "Größe", "caf\udce9", "it's", "a /b"])
def test_a_changed_key_is_refused_whatever_the_path_of_known_hosts(
    ssh_folder: Path, serve: Serve, setting: str, name: str
) -> None:
    host = serve(ED25519)
    file = ssh_folder / name
    file.parent.mkdir(exist_ok=True)
    remember(ssh_folder, host, OTHER)
    (ssh_folder / "known_hosts").rename(file)
    remember(ssh_folder, host, ED25519)
    (ssh_folder / "known_hosts").rename(ssh_folder / "my")  # ssh does not read this file
    (ssh_folder / "empty one").touch()
    config = f'{setting} "{ssh_folder}/empty one" "{ssh_folder}/not there" "{file}" {ssh_folder}/last\n'
    (ssh_folder / "config").write_bytes(os.fsencode(config))
    with pytest.raises(RefusalError, match="another host key"):
        trusted_keys(host, yes=True)


@pytest.mark.parametrize(("written", "name"), [("%h keys", "db1 keys"), ("100%%host", "100%host")])
def test_tokens_in_the_path_of_known_hosts_are_expanded_once(ssh_folder: Path, written: str, name: str) -> None:
    (ssh_folder / name).touch()
    (ssh_folder / "config").write_text(f'UserKnownHostsFile "{ssh_folder}/{written}"\nGlobalKnownHostsFile none\n')
    assert resolve_destination("db1").known_hosts_files == (ssh_folder / name,)
