"""A bug report masks the output of a proxy command in every message that quotes it."""

import pytest

from etcd_cluster.ssh.proxy import ProxyProcess
from etcd_cluster.state.desired import SshAccess
from etcd_cluster.workflows.report.anonymous import anonymize_text

PRIVATE = "acme (billing) payroll"


@pytest.mark.parametrize(
    ("code", "failure", "problem"),
    [
        (0, TimeoutError, "no answer through the proxy command"),
        (127, ConnectionResetError, "the proxy command cannot start"),
        (1, ConnectionResetError, "the proxy command exited"),
    ],
)
def test_the_output_of_a_proxy_command_is_masked(code: int, failure: type[OSError], problem: str) -> None:
    command = f"echo '{PRIVATE}' >&2; exit {code}"
    proxy = ProxyProcess(SshAccess(address="192.0.2.1", user="root", host_key="", proxy_command=command))
    with proxy.socket:
        proxy.socket.settimeout(30)
        assert proxy.socket.recv(1) == b""  # the command has exited
    with pytest.raises(OSError, match=problem) as raised, proxy.connecting(5):
        raise failure

    message = str(raised.value)
    assert PRIVATE in message
    assert anonymize_text(message, names=()) == message.replace(PRIVATE, "text-1")
