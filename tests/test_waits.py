"""Every wait for another process or a host has a deadline, or a reason why it needs none."""

import ast
from collections.abc import Iterator

import pytest

from tests.helpers.sources import PROJECT, parse_file, source_files

WAITS = ("subprocess.run", "subprocess.Popen", "subprocess.call", "subprocess.check_", "asyncio.create_subprocess")
WAITS += ("os.system", "os.popen", "detached_process", "self._connection_to", "asyncssh.connect")
WAITS += ("command.remote.Command", "command.remote.Copy")
TIMEOUTS = ("timeout=", "asyncio.timeout(", "asyncio.wait_for(", "time_limit(")
WATCHED = "components/members/deadline.py watches it"
LOCAL = "a local tool, started by a command that the user has typed and that holds no lock"
WITHOUT_OWN_TIMEOUT = {
    "components/remote/commands.py: run_script": WATCHED,
    "components/remote/commands.py: upload_file": WATCHED,
    "etcd_cluster/workflows/members/relay.py: install": WATCHED,
    "etcd_cluster/workflows/members/relay.py: upload": WATCHED,
    "etcd_cluster/stack/pulumi_cli.py: _run_until": "it passes the deadline to `communicate`",
    "etcd_cluster/ssh/proxy.py: __init__": "it lasts as long as its SSH connection",
    "etcd_cluster/project/init/contact.py: log_in": "each attempt to connect has a timeout",
    "etcd_cluster/ssh/dial.py: dial": "`client.limit` is its timeout",
    "etcd_cluster/ssh/auth.py: agent_keys": "a local socket, and `_agent_keys` has a timeout",
    "etcd_cluster/workflows/etcdctl/binary.py: _output_of": LOCAL,
    "etcd_cluster/workflows/etcdctl/binary.py: _require_runnable": LOCAL,
    "etcd_cluster/project/init/installation.py: has_package": LOCAL,
    "etcd_cluster/project/bundle/install.py: _run": LOCAL,
    "etcd_cluster/project/bundle/wheels.py: _has_own_authorities": LOCAL,
    "etcd_cluster/project/bundle/wheels.py: _run_with_progress": "pip has its own timeouts, and shows its progress",
}


def functions_that_call(names: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    """The place and the code of each function of the product that calls one of these."""
    for path in source_files():
        place = path.relative_to(PROJECT)
        if path.suffix != ".py" or place.parts[0] not in {"etcd_cluster", "components", "config"}:
            continue
        if not any(name in path.read_text() for name in names):
            continue
        for function in ast.walk(parse_file(path)):
            if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
                calls = [ast.unparse(node.func) for node in ast.walk(function) if isinstance(node, ast.Call)]
                if any(call.startswith(names) for call in calls):
                    yield f"{place}: {function.name}", ast.unparse(function)


def test_every_wait_has_a_timeout_or_a_reason() -> None:
    found = {place for place, code in functions_that_call(WAITS) if not any(word in code for word in TIMEOUTS)}
    assert found == set(WITHOUT_OWN_TIMEOUT)


@pytest.mark.parametrize("name", ["run_script", "upload_file"])
def test_every_script_and_upload_of_pulumi_is_watched(name: str) -> None:
    users = dict(functions_that_call((name, f"commands.{name}", f"relayed.{name}")))
    assert users
    assert [place for place, code in users.items() if "Deadline(" not in code] == []
