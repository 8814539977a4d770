"""`restart` while hosts are down. tests/engine/running/test_maintenance.py has the usual case."""

import json
from pathlib import Path

import pytest

from tests.engine.conftest import lab, made
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
OTHERS = ("m1", "m2", "m3")


def test_five_members_restart_with_one_host_down_but_not_with_two_or_three(tmp_path: Path) -> None:
    with made("restart", 5) as machines:
        stack = Stack("restart", tmp_path, machines.config("test"))
        stack.secret("ssh.private_key", machines.key)
        stack.up()
        before = processes(machines, *OTHERS, "m4")

        lab("machines", "kill", "m5", "--set", machines.name)
        result = json.loads(stack.operation("restart", "--json").stdout)
        assert (sorted(result["restarted"]), result["skipped"]) == ([*OTHERS, "m4"], ["m5"])
        assert not processes(machines, *OTHERS, "m4").items() & before.items()
        assert stack.attempt_operation("restart", "m5").returncode == 3

        running = processes(machines, "m1", "m2")
        lab("machines", "kill", "m4", "--set", machines.name)
        machines.run("m1", "etcdctl --command-timeout=60s put a b")
        refused = stack.attempt_operation("restart", "--yes")
        assert (refused.returncode, "would lose quorum in a restart" in one_line(refused.stderr)) == (3, True)
        lab("machines", "kill", "m3", "--set", machines.name)
        assert stack.attempt_operation("restart", "--yes").returncode == 3
        assert processes(machines, "m1", "m2") == running
        stack.forget()
