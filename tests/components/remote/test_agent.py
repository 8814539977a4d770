"""Uploads with an SSH agent that has ended."""

import socket
from pathlib import Path

from etcd_cluster.components.remote.commands import agent_problem


def test_a_missing_agent_is_named_with_a_fix(tmp_path: Path) -> None:
    path = tmp_path / "agent"
    assert f"no SSH agent answers at {path}, the value of SSH_AUTH_SOCK (No such file" in agent_problem(str(path))
    with socket.socket(socket.AF_UNIX) as agent:
        agent.bind(str(path))
        assert "(Connection refused)" in agent_problem(str(path))
        assert "Run in this shell:\n  unset SSH_AUTH_SOCK\n" in agent_problem(str(path))
        agent.listen()
        assert agent_problem(str(path)) == ""


def test_no_agent_is_needed_if_none_is_configured() -> None:
    assert agent_problem("") == ""
