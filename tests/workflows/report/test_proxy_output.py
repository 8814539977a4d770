"""A bug report masks the output of a proxy command in every message that quotes it."""

import asyncio

import pytest

from etcd_cluster.ssh.dial import Attempt, dial
from etcd_cluster.ssh.errors import SshError
from etcd_cluster.state.desired import SshAccess
from etcd_cluster.workflows.report.anonymous import anonymize_text

PRIVATE = "acme (billing) payroll"


@pytest.mark.parametrize(("code", "problem"), [(127, "it cannot start"), (1, "it exited")])
def test_the_output_of_a_proxy_command_is_masked(code: int, problem: str) -> None:
    command = f"echo '{PRIVATE}' >&2; exit {code}"
    access = SshAccess(address="192.0.2.1", user="root", host_key="", proxy_command=command)
    with pytest.raises(SshError) as raised:
        asyncio.run(dial(Attempt("m1", access, None, 30, 30, 30), None, {"known_hosts": None}))

    message = raised.value.failure.text("m1")
    assert problem in message
    assert PRIVATE in message
    assert anonymize_text(message, names=()) == message.replace(PRIVATE, "text-1")
