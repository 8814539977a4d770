"""Closes connections to a dead peer, because etcd would continue to write to them. Only root can do this."""

import socket
from pathlib import Path

import pytest

from tests.helpers.directory import Place


@pytest.mark.parametrize("answers", [True, False])
def test_only_connections_to_a_dead_peer_are_closed(
    the_lab: None,  # noqa: ARG001
    tmp_path: Path,
    answers: bool,
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as peer:
        address, port = peer.getsockname()
        with socket.create_connection((address, port)) as connection, peer.accept()[0]:
            if not answers:
                peer.close()
            done = Place(tmp_path).run("disconnect", PEER=f"{address}:{port}")
            assert (done.returncode, done.stderr) == (0, "")
            assert (connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0) == answers
