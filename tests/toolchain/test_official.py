"""The program works the same with the built toolchain and with official Pulumi, and a stack can change between them.

Official Pulumi is tested if the variable OFFICIAL_PULUMI has the directory of its language host and plugins.
"""

import signal
from pathlib import Path

import pytest

from etcd_cluster.project.init.loopback import is_loopback_proxied
from tests.toolchain.conftest import TOOLCHAINS
from tests.toolchain.ssh import SshServer
from tests.toolchain.stack import Stack

EVERY_PLUGIN = """
    import pulumi, pulumi_tls as tls
    from pulumi_command import local, remote
    login = dict(host="127.0.0.1", port={port}, user="operator", private_key={key!r}, host_key={host_key!r})
    connection = remote.ConnectionArgs(**login, proxy=remote.ProxyConnectionArgs(**login))
    key = tls.PrivateKey("key", algorithm="ECDSA", ecdsa_curve="P256")
    first = remote.Command("first", connection=connection, create="cat", stdin=key.private_key_pem,
                           logging=remote.Logging.NONE)
    remote.CopyToRemote("copy", connection=connection, source=pulumi.FileAsset("__main__.py"), remote_path="/copy")
    local.Command("second", create="true", stdin=first.stdout, logging=local.Logging.STDERR)
"""
# While the first command runs, the program waits for its output.
FAILING = """
    from pulumi_command import local
    from etcd_cluster.components.engine.tracebacks import end_without_traceback
    end_without_traceback()
    first = local.Command("first", create="echo started >&2; sleep 3; echo the disk is full >&2; exit 3")
    local.Command("second", create="true", stdin=first.stdout)
"""
UNKNOWN_SECRETS = """
    import pulumi
    from pulumi_command import local, remote
    from etcd_cluster.components.engine.saved_plans import show_unknown_inputs
    pulumi.runtime.register_stack_transformation(show_unknown_inputs)
    secret = pulumi.Output.secret(local.Command("first", create="printf operator").stdout)
    connection = remote.ConnectionArgs(host="127.0.0.1", port={port}, user=secret, private_key={key!r})
    remote.Command("second", connection=connection, create="true", stdin=secret, triggers=[secret])
"""
NO_PROXY_THERE = "http://127.0.0.1:9"
LONG_OUTPUT = """
    import pulumi
    from pulumi_command import local
    from etcd_cluster.components.engine import long_output
    from etcd_cluster.components.engine import stack_state
    transforms = long_output.transforms(stack_state.recorded_resources()) if {recovers} else []
    parent = pulumi.ComponentResource("a:b:C", "parent", opts=pulumi.ResourceOptions(transforms=transforms))
    it = local.Command("it", create={command!r}, logging=local.Logging.NONE, add_previous_output_in_env=True,
                       stdin=pulumi.Output.secret("key"), opts=pulumi.ResourceOptions(parent=parent))
    pulumi.export("said", it.stdout)
"""


@pytest.mark.parametrize("then", TOOLCHAINS)
@pytest.mark.parametrize("first", TOOLCHAINS)
def test_a_change_of_the_toolchain_changes_no_resource(
    toolchains: dict[str, Path], tmp_path: Path, host: SshServer, first: str, then: str
) -> None:
    stack = Stack(toolchains[first], tmp_path)
    stack.program(EVERY_PLUGIN.format(port=host.port, key=host.private_key, host_key=host.host_key()))
    stack.up()
    stack.use(toolchains[then])
    assert stack.preview() == {}


@pytest.mark.parametrize("interrupted", [False, True])
@pytest.mark.parametrize("name", TOOLCHAINS)
def test_a_failed_or_interrupted_run_ends_with_the_reason_and_without_a_traceback(
    toolchains: dict[str, Path], tmp_path: Path, name: str, *, interrupted: bool
) -> None:
    stack = Stack(toolchains[name], tmp_path)
    stack.program(FAILING)
    said = ""
    with stack.start("up", "--yes", "--skip-preview", "--color=never") as engine:
        assert engine.stdout is not None
        for line in engine.stdout:
            if interrupted and line.endswith("started\n") and "started\n" not in said:
                engine.send_signal(signal.SIGINT)
            said += line
    assert ('running "echo started' if interrupted else "the disk is full") in said.partition("Diagnostics:")[2]
    assert "Traceback" not in said


@pytest.mark.parametrize("name", TOOLCHAINS)
def test_a_command_with_a_very_long_recorded_output_runs_again_and_still_gets_its_previous_result(
    toolchains: dict[str, Path], tmp_path: Path, name: str
) -> None:
    stack = Stack(toolchains[name], tmp_path)
    stack.program(LONG_OUTPUT.format(recovers=False, command="head -c 140000 /dev/zero | tr '\\0' x >&2; echo first"))
    stack.up()
    second = "echo $PULUMI_COMMAND_STDOUT, then $(cat)"
    stack.program(LONG_OUTPUT.format(recovers=False, command=second))
    assert "argument list too long" in stack.up(succeeds=False)
    stack.program(LONG_OUTPUT.format(recovers=True, command=second))
    stack.up()
    assert stack.output("said") == "first, then key"
    stack.up()
    assert stack.output("said") == "first, then key, then key"


@pytest.mark.parametrize("name", TOOLCHAINS)
def test_a_saved_plan_allows_secrets_that_its_preview_does_not_know(
    toolchains: dict[str, Path], tmp_path: Path, host: SshServer, name: str
) -> None:
    stack = Stack(toolchains[name], tmp_path)
    stack.program(UNKNOWN_SECRETS.format(port=host.port, key=host.private_key))
    stack.run("preview", "--save-plan", "plan.json")
    stack.run("up", "--yes", "--skip-preview", "--plan", "plan.json")
    assert "ciphertext" in stack.resources()["second"]["inputs"]["stdin"]
    assert "ciphertext" in stack.resources()["second"]["inputs"]["triggers"][0]


@pytest.mark.parametrize(
    "variables",
    [
        {"https_proxy": NO_PROXY_THERE},
        {"http_proxy": NO_PROXY_THERE, "no_proxy": "localhost", "NO_PROXY": "127.0.0.1"},
        {"https_proxy": NO_PROXY_THERE, "no_proxy": "example.org, 127.0.0.0/8"},
        {"https_proxy": NO_PROXY_THERE, "no_grpc_proxy": "127.0.0.1"},
        {"HTTPS_PROXY": NO_PROXY_THERE},
    ],
    ids=" ".join,
)
def test_init_knows_which_proxies_keep_a_program_from_its_engine(stack: Stack, monkeypatch, variables: dict) -> None:
    stack.program("import pulumi")
    for name in ("https_proxy", "http_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    stack.environment |= variables
    stack.run("preview", succeeds=not is_loopback_proxied(variables))
