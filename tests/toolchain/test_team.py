"""What the real engine does with our commands on another machine, and after `pulumi stack rename`."""

import json
import shutil

import pytest

from etcd_cluster.stack import export
from etcd_cluster.stack.renamed import with_current_stack
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import exported_resources
from tests.toolchain.stack import CHECKOUT, PROJECT, Stack

PROGRAM = """
    import json
    import pulumi
    import pulumi_tls as tls
    from etcd_cluster.components.bridge import local_commands
    from etcd_cluster.components.clients import files as client_files
    from etcd_cluster.stack.client_directories import ClientFiles
    from etcd_cluster.stack.renamed import token_prefix

    sentinel = pulumi.Stash("sentinel", input="c")  # commands find the cluster by it
    key = tls.PrivateKey("key", algorithm="ED25519")
    prefix = key.public_key_fingerprint_sha256.apply(lambda fingerprint: token_prefix("c", fingerprint))
    desired = {"cluster": "c", "stack": f"organization/test/{pulumi.get_stack()}", "members": []}
    stdin = prefix.apply(lambda known: json.dumps(desired | {"founder": known}))
    rollout = local_commands.local_command("c-rollout", stdin=stdin)
    files = pulumi.Output.from_input(ClientFiles(cluster="", stacks=(), authorities=()))
    client_files.remove_with_stack("c", files, pulumi.ResourceOptions(depends_on=[rollout, sentinel]))
"""


def test_a_fresh_clone_without_an_installation_deletes_nothing(stack: Stack) -> None:
    stack.program(PROGRAM)
    stack.up()
    before = set(stack.resources())
    shutil.rmtree(stack.directory / ".cache")
    stack.environment |= {"PYTHONPATH": "", "VIRTUAL_ENV": ""}
    project = stack.directory / "Pulumi.yaml"
    project.write_text(PROJECT.replace(str(CHECKOUT), "not-installed"))
    refused = stack.run("destroy", "--yes", "--skip-preview", succeeds=False)
    assert "etcd-cluster was not found: run 'pulumi install' and 'pulumi preview'" in refused.text
    assert set(stack.resources()) == before
    project.write_text(PROJECT)  # its environment is outside of the project
    stack.destroy()
    assert not stack.resources()


def test_a_recorded_input_finds_its_renamed_stack(stack: Stack, monkeypatch: pytest.MonkeyPatch) -> None:
    stack.program(PROGRAM)
    stack.up()
    command = stack.resources()["c-rollout"]
    recorded = Desired.model_validate(json.loads(command["inputs"]["stdin"]))
    monkeypatch.chdir(stack.directory)
    for name, value in stack.environment.items():
        monkeypatch.setenv(name, value)
    assert with_current_stack(recorded) == recorded
    stack.run("stack", "rename", "new")
    [rollout] = exported_resources({"deployment": {"resources": [stack.resources()["c-rollout"]]}})
    assert export.recorded_desired(rollout).stack == "organization/test/new"
    assert with_current_stack(recorded).stack == "organization/test/new"
    stack.run("stack", "init", "test")
    stack.up()
    assert with_current_stack(recorded).stack == "organization/test/new", "another stack has the previous name"
