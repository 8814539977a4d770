"""SSH servers on loopback, with and without working SFTP."""

import asyncio

import asyncssh
import pytest

from etcd_cluster.preflight.uploads import Uploads
from etcd_cluster.state.desired import DesiredLimits, DesiredMember
from tests.ssh.servers import HOST, LOOPBACK, USER, access, private, public


async def failed(**sftp: object) -> dict[str, str]:
    """The result for one server."""
    authorized = asyncssh.import_authorized_keys(public(USER))
    listening = await asyncssh.listen(
        LOOPBACK, 0, server_host_keys=[HOST], authorized_client_keys=authorized, encoding=None, **sftp
    )
    fix_option = access(listening.get_port(), HOST, private(USER))
    target = DesiredMember(name="m1", address="192.0.2.1", host=fix_option, host_identity="x")
    async with Uploads((target,), DesiredLimits(), patience=0) as hosts:
        try:
            return await hosts.failed(["m1"])
        finally:
            listening.close()


def prints(text: bytes) -> dict[str, object]:
    """A server whose login prints this before its SFTP server answers."""

    class Login(asyncssh.SSHServerSession[bytes]):
        def connection_made(self, chan: asyncssh.SSHServerChannel[bytes]) -> None:
            self.channel = chan

        def subsystem_requested(self, subsystem: str) -> bool:
            return subsystem == "sftp"

        def session_started(self) -> None:
            self.channel.write(text)
            self.channel.exit(0)

    class Server(asyncssh.SSHServer):
        def session_requested(self) -> Login:
            return Login()

    return {"server_factory": Server}


@pytest.mark.parametrize(
    ("server", "result"),
    [
        ({"sftp_factory": True}, {}),
        (prints(b"\0\0\0\5\2\0\0\0\3"), {}),
        (prints(b"Welcome to prod\nMind the gap\n\0\0\0\5\2\0\0\0\3"), {"m1": "Welcome to prod"}),
        (prints(b"This service allows sftp connections only.\n"), {"m1": "This service allows sftp connections only."}),
        (prints(b""), {"m1": ""}),
        ({}, {"m1": ""}),
    ],
)
def test_uploads_need_an_sftp_server_and_a_login_that_prints_nothing(
    server: dict[str, object], result: dict[str, str]
) -> None:
    assert asyncio.run(failed(**server)) == result
