"""What we assume of Pulumi without a promise. With a new Pulumi, these tests fail before a user's run does.

The assumptions are in components/engine/, stack/{pulumi_run,checkpoint}.py and config/load.py. Those of
components/plugin/server.py are tested in tests/engine/program/test_plugin.py, and those of saved plans in
test_official.py.
"""

import json
import re
import subprocess
from pathlib import Path

import pytest

from tests.helpers.oldest import oldest_environment
from tests.helpers.saved_forms import as_pulumi_reads
from tests.toolchain.stack import CHECKOUT, Stack

PROGRAM = """
    import sys
    import pulumi
    from pulumi_command import local
    from etcd_cluster.components.engine import sdk, stack_state
    from etcd_cluster.config.load import _read_stack_config
    from etcd_cluster.stack.pulumi_run import current_run

    parent = pulumi.ComponentResource("a:b:Parent", "parent", opts=pulumi.ResourceOptions(protect=True))
    child = pulumi.ComponentResource("a:b:Child", "child", opts=pulumi.ResourceOptions(parent=parent))
    free = pulumi.Stash("free", input=pulumi.Output.secret("hidden"))
    local.Command("reports", create=f"{sys.executable} command.py {current_run().identity!r}", logging="none")

    try:
        stack_state.last_outputs("other")
    except stack_state.UnreadableStackError as error:
        pulumi.export("is_missing", error.is_missing)
    pulumi.export("cluster_id", "c1")
    pulumi.export("last_id", stack_state.last_outputs(pulumi.get_stack()).cluster_id)
    pulumi.export("stashed", [one.stashed for one in stack_state.recorded_resources() if one.name == "free"])
    pulumi.export("inside", [sdk.is_inside_apply(), free.urn.apply(lambda _: sdk.is_inside_apply())])
    pulumi.export("protected", [sdk.is_protected(child), sdk.is_protected(free)])
    pulumi.export("parallel", sdk.parallel_operations())
    pulumi.export("config", list(_read_stack_config()))
    pulumi.export("files", pulumi.runtime.get_config("saved:files"))
"""
# The write of the other stack ends while its reader waits.
DURING_A_WRITE = """
    from pathlib import Path
    from unittest.mock import patch
    import pulumi
    from etcd_cluster.components.engine import stack_state
    from etcd_cluster.stack import checkpoint, export

    attributes = Path("../backend/.pulumi/stacks/test/other.json.attrs")
    with patch.object(checkpoint, "time") as time:
        time.sleep.side_effect = lambda _: attributes.unlink()
        for read in (stack_state.last_outputs, lambda name: export.export_stack(name, secrets=False)):
            for part in ("", '{"user.cache_control":'):
                attributes.write_text(part)
                read("other")
    pulumi.export("waits", time.sleep.call_count)
"""
COMMAND = """
import sys
from etcd_cluster.stack.pulumi_run import current_run, resource_urn

run = current_run()
run.report(f"typed: {run.typed_command} {'--skip-preview' in run.options} {run.identity == sys.argv[1]}", "WARNING")
run.report("own section", "WARNING", resource_urn("organization/test/test", "command:local:Command::reports"))
show_status = run.add_row("etcd:cluster:Step", "restart m1")
show_status("begun")
show_status("done")
"""
FILES = ["\ufeffa\r\nb\r\n".encode(), "aä\r\n".encode("utf-16")]


class Runs:
    """Two runs of the program: the second one reads what the first one has recorded."""

    def __init__(self, stack: Stack) -> None:
        stack.program(PROGRAM)
        (stack.directory / "command.py").write_text(COMMAND)
        stack.run("config", "set", "etcd-cluster:unknown_key", "plain")
        stack.run("config", "set", "--secret", "etcd-cluster:password", "secret")
        for number, content in enumerate(FILES):
            command = ["pulumi", "config", "set", "--secret", "--path", f"saved:files[{number}]"]
            subprocess.run(command, input=content, cwd=stack.directory, env=stack.environment, check=True)
        self.first = stack.up()
        stack.run("up", "--yes", "--skip-preview", "--parallel", "3")
        self.outputs = json.loads(stack.run("stack", "output", "--json").text)
        self.resources = stack.resources()


@pytest.fixture(scope="module", params=["newest", "oldest"])
def runs(request: pytest.FixtureRequest, binaries: Path, tmp_path_factory: pytest.TempPathFactory) -> Runs:
    stack = Stack(binaries, tmp_path_factory.mktemp("assumptions"))
    if request.param == "oldest":
        project = stack.directory / "Pulumi.yaml"
        project.write_text(project.read_text().replace(f"{CHECKOUT}/.venv", str(oldest_environment(stack.directory))))
    return Runs(stack)


def test_the_engine_returns_the_outputs_of_the_last_run(runs: Runs) -> None:
    assert runs.outputs["last_id"] == "c1"


def test_the_engine_returns_recorded_resources_with_their_secrets(runs: Runs) -> None:
    assert runs.outputs["stashed"] == ["hidden"]


def test_the_engine_reports_a_missing_stack_in_the_known_words(runs: Runs) -> None:
    assert runs.outputs["is_missing"] is True


def test_a_callback_of_apply_is_recognised(runs: Runs) -> None:
    assert runs.outputs["inside"] == [False, True]


def test_a_resource_knows_the_protection_of_its_parent(runs: Runs) -> None:
    assert runs.outputs["protected"] == [True, False]


def test_the_program_knows_how_many_operations_run_at_once(runs: Runs) -> None:
    assert runs.outputs["parallel"] == 3


def test_the_whole_configuration_can_be_listed_with_its_secrets(runs: Runs) -> None:
    assert runs.outputs["config"] == [{"password": "secret", "unknown_key": "plain"}, ["password"]]


def test_a_secret_from_a_file_arrives_as_the_tests_of_its_decoding_assume(runs: Runs) -> None:
    assert json.loads(runs.outputs["files"]) == list(map(as_pulumi_reads, FILES))


def test_a_command_finds_the_run_of_its_program_and_reports_to_the_engine(runs: Runs) -> None:
    assert "warning: typed: 'pulumi up' True True" in runs.first.partition("Diagnostics:")[2]


def test_a_message_for_the_built_urn_is_in_the_section_of_its_resource(runs: Runs) -> None:
    assert re.search(r"command:local:Command \(reports\):\s+warning: own section", runs.first)


def test_an_invented_urn_gets_a_row_and_is_not_recorded(runs: Runs) -> None:
    assert re.search(r"etcd:cluster:Step restart m1 +done", runs.first)
    assert "restart m1" not in runs.resources


def test_the_program_and_a_command_can_read_a_stack_that_a_run_is_writing(binaries: Path, tmp_path: Path) -> None:
    stack = Stack(binaries, tmp_path)
    stack.run("stack", "init", "other", "--no-select")
    stack.program(DURING_A_WRITE)
    stack.up()
    assert stack.output("waits") == "4"
