"""Connections to a host: attempts, timeouts, host keys, logins and proxies."""

import socket
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import asyncssh
import pytest

from tests.toolchain.plugin import Plugin, Refused
from tests.toolchain.ssh import PASSWORD, SshServer, closed_port

REMOTE = "command:remote:Command"


def said(plugin: Plugin, connection: dict[str, object]) -> str:
    """Run `echo there` over the connection, and return its output."""
    _, state = plugin.create(REMOTE, {"connection": connection, "create": "echo there"})
    return str(state["stdout"])


@contextmanager
def host_that_hangs_up(times: int, target: int) -> Iterator[tuple[int, list[int]]]:
    """A port that closes the first connections and forwards later ones, and the list of all connections."""
    seen: list[int] = []

    def copy(source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            while block := source.recv(65536):
                sink.sendall(block)
            sink.shutdown(socket.SHUT_WR)

    def serve(stack: ExitStack) -> None:
        while True:
            try:
                conn, _ = listener.accept()
            except OSError:
                return
            stack.enter_context(conn)
            seen.append(1)
            if len(seen) <= times:
                conn.close()
                continue
            onward = stack.enter_context(socket.create_connection(("127.0.0.1", target)))
            for pair in ((conn, onward), (onward, conn)):
                threading.Thread(target=copy, args=pair, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener, ExitStack() as stack:
        thread = threading.Thread(target=serve, args=(stack,), daemon=True)
        thread.start()
        yield listener.getsockname()[1], seen
        listener.shutdown(socket.SHUT_RDWR)
        thread.join(5)


def test_connecting_is_repeated_until_the_host_answers(command_plugin: Plugin, host: SshServer) -> None:
    with host_that_hangs_up(3, host.port) as (port, seen):
        assert said(command_plugin, host.connection(port=port, dialErrorLimit=-1)) == "there"
    assert len(seen) == 4
    assert command_plugin.shown("Dial 3/inf failed: retrying")


def test_after_more_failures_than_the_limit_the_last_reason_is_reported(
    command_plugin: Plugin, host: SshServer
) -> None:
    with host_that_hangs_up(99, host.port) as (port, seen), pytest.raises(Refused, match="after 2 failed attempts: "):
        said(command_plugin, host.connection(port=port, dialErrorLimit=2))
    assert len(seen) == 3


def test_the_pauses_between_attempts_grow_from_a_tenth_of_a_second(command_plugin: Plugin, host: SshServer) -> None:
    started = time.monotonic()
    with pytest.raises(Refused, match="connection refused"):
        said(command_plugin, host.connection(port=closed_port(), dialErrorLimit=4))
    assert time.monotonic() - started > 0.8  # 0.1 + 0.15 + 0.225 + 0.3375


def test_one_attempt_ends_after_its_timeout(command_plugin: Plugin, host: SshServer) -> None:
    with socket.create_server(("127.0.0.1", 0), backlog=0) as deaf, ExitStack() as stack:
        for _ in range(4):  # fills the queue of the listener, so that further connections get no answer
            filler = stack.enter_context(socket.socket())
            filler.setblocking(False)
            with suppress(BlockingIOError):
                filler.connect(deaf.getsockname())
        started = time.monotonic()
        with pytest.raises(Refused, match=r"timeout|deadline"):
            said(command_plugin, host.connection(port=deaf.getsockname()[1], perDialTimeout=1))
        assert 0.9 < time.monotonic() - started < 14  # the default is 15


def test_the_pinned_host_key_is_requested_and_trusted(command_plugin: Plugin, host: SshServer) -> None:
    assert said(command_plugin, host.connection(hostKey=host.host_key("ssh-ed25519"))) == "there"


def test_a_pinned_rsa_key_fails_because_servers_refuse_sha1(command_plugin: Plugin, host: SshServer) -> None:
    """This is why the configuration refuses RSA host keys."""
    with pytest.raises(Refused, match="no common algorithm for host key"):
        said(command_plugin, host.connection(hostKey=host.host_key("ssh-rsa")))


def test_another_host_key_is_refused(command_plugin: Plugin, host: SshServer) -> None:
    stranger = asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode()
    with pytest.raises(Refused, match="host key mismatch"):
        said(command_plugin, host.connection(hostKey=stranger))


def test_the_error_for_an_invalid_host_key_names_the_key(command_plugin: Plugin, host: SshServer) -> None:
    with pytest.raises(Refused, match=r"(hostKey|host key): "):
        said(command_plugin, host.connection(hostKey="nonsense"))


def test_a_refused_login_is_repeated_because_a_new_host_may_not_have_the_user_yet(
    command_plugin: Plugin, host: SshServer
) -> None:
    before = host.logins
    with pytest.raises(Refused, match=r"after 1 failed attempts: .*unable to authenticate"):
        said(command_plugin, host.connection(user="nobody", dialErrorLimit=1))
    assert host.logins == before + 2


def test_a_login_with_a_password_or_an_encrypted_key_works(command_plugin: Plugin, host: SshServer) -> None:
    assert said(command_plugin, host.connection(privateKey=None, password=PASSWORD)) == "there"
    locked = host.key.export_private_key("pkcs1-pem", passphrase="locked").decode()
    assert said(command_plugin, host.connection(privateKey=locked, privateKeyPassword="locked")) == "there"


def test_a_proxy_has_its_own_login_and_host_key(command_plugin: Plugin, host: SshServer, tmp_path: Path) -> None:
    with SshServer(tmp_path) as proxy:
        assert said(command_plugin, host.connection(proxy=proxy.connection())) == "there"
        assert proxy.forwards == [host.port]
        with pytest.raises(Refused, match=r"^proxy: .*host key mismatch"):
            said(command_plugin, host.connection(proxy=proxy.connection(hostKey=host.host_key())))
