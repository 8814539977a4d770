"""`pulumi destroy` stops before it deletes anything, if it could not finish."""

import io
import json
from contextlib import nullcontext
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.cli import pre_destroy
from etcd_cluster.config.values import ConfiguredValue
from etcd_cluster.environments.edits import configuration_record
from etcd_cluster.stack import current_config, deletions, export, run_notes
from etcd_cluster.stack.client_directories import ClientFiles
from etcd_cluster.stack.pulumi_run import PulumiRun
from etcd_cluster.state.recorded import HYPERVISOR, LOCAL_COMMAND, REMOVAL, RecordedResource
from etcd_cluster.version import VERSION
from etcd_cluster.workflows.destroy import checks
from tests.cli.calls import answer_of
from tests.stack.two_clusters import component, stack, wanted

INPUT = ClientFiles(cluster="", stacks=("production",), authorities=()).model_dump_json()


@pytest.fixture(autouse=True)
def _unprotected(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    configured = {"name": "c", "machine": {"protect_data": False}}
    monkeypatch.setattr(current_config, "read_without_secrets", lambda *_, **__: configured)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setattr(pre_destroy, "read_selected_stack", lambda: "production")


def destroy_with_a_hypervisor_that_is_down(folder: Path, monkeypatch: pytest.MonkeyPatch, *types: str) -> int:
    """The hypervisor has resources of these types."""
    (folder / "virsh").write_text("#!/bin/sh\necho 'ssh: connect to host kvm1: No route to host' >&2; exit 1\n")
    (folder / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", str(folder), prepend=":")
    return destroy(folder, monkeypatch, *types)


def destroy(folder: Path, monkeypatch: pytest.MonkeyPatch, *types: str, **last_run: object) -> int:
    monkeypatch.chdir(folder)
    resources = component(wanted("c", by_name=False), **last_run)
    own = resources[0]["urn"]
    resources += [
        {"urn": f"{own}{REMOVAL}", "type": LOCAL_COMMAND, "parent": own, "inputs": {"stdin": INPUT}},
        {"urn": f"{own}-kvm1", "type": HYPERVISOR, "parent": own, "outputs": {"uri": "qemu+ssh://kvm1/system"}},
        *({"urn": f"{own}-disk", "type": one, "parent": f"{own}-kvm1"} for one in types),
    ]
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: json.loads(json.dumps(stack(resources))))
    monkeypatch.setattr("sys.stdin", io.StringIO(INPUT))
    return answer_of("pre-destroy", "production", VERSION).code


def test_a_hypervisor_that_is_down_is_named_first(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(RefusalError, match=r"(?s)the hypervisor kvm1 \(kvm1\) is unreachable.*Nothing was deleted"):
        destroy_with_a_hypervisor_that_is_down(tmp_path, monkeypatch, "libvirt:index/volume:Volume")


def test_a_lost_hypervisor_without_volumes_is_not_needed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert destroy_with_a_hypervisor_that_is_down(tmp_path, monkeypatch) == 0


def test_without_virsh_the_hypervisor_is_not_checked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    assert destroy(tmp_path, monkeypatch) == 0
    assert "not checked" not in capsys.readouterr().err
    assert destroy(tmp_path, monkeypatch, "libvirt:index/volume:Volume") == 0
    assert "not checked whether the hypervisor kvm1 answers: virsh is not on PATH" in capsys.readouterr().err


def test_nothing_is_deleted_while_the_stack_cannot_be_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.stdin", io.StringIO(INPUT))
    with pytest.raises(OperationError, match="the stack production cannot be read: pulumi is not on PATH"):
        answer_of("pre-destroy", "production", VERSION)


def test_a_renamed_stack_is_checked_under_its_new_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pre_destroy, "current_run", lambda: PulumiRun(options={"--stack": "renamed"}))
    monkeypatch.setattr(current_config, "read_without_secrets", lambda *_, **__: {"name": "c"})
    with pytest.raises(RefusalError, match="protect_data false --stack renamed"):
        destroy(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("applied", "configured", "is_refused"),
    [
        ("false", {"machine": {"protect_data": True}}, True),
        ("false", {}, True),
        ("false", {"machine": {"protect_data": "No"}}, False),
        ("true", {}, False),  # the user has unprotected the volumes in the state
    ],
)
def test_volumes_that_the_configuration_protects_again_are_not_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, applied: str, configured, is_refused: bool
) -> None:
    monkeypatch.setattr(current_config, "read_without_secrets", lambda *_, **__: {"name": "c", **configured})
    record = configuration_record({("machine", "protect_data"): ConfiguredValue(text=applied)})
    way_out = "machine.protect_data false --stack production"
    with pytest.raises(RefusalError, match=way_out) if is_refused else nullcontext():
        destroy(tmp_path, monkeypatch, applied_configuration=record)


def start_run(monkeypatch: pytest.MonkeyPatch, subcommand: str, identity: int) -> None:
    for module in (run_notes, checks):
        monkeypatch.setattr(module, "current_run", lambda: PulumiRun(subcommand=subcommand, identity=str(identity)))


def declare(*, protects_data: bool) -> None:
    deletions.note_declared_cluster("production", "c", deletions.DeclaredCluster(protects_data, deletes_data=False))


def test_the_volumes_of_a_program_are_deleted_only_if_this_run_has_read_it(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    start_run(monkeypatch, "up", 1)
    declare(protects_data=False)

    start_run(monkeypatch, "destroy", 2)
    with pytest.raises(RefusalError, match=r"(?s)has not read.*again with --run-program.*DELETE_VOLUMES=c,"):
        destroy(tmp_path, monkeypatch, from_arguments=True)

    declare(protects_data=True)
    way_out = r"(?s)In the program, set the argument `machine.protect_data` to false.*again with --run-program"
    with pytest.raises(RefusalError, match=way_out):
        destroy(tmp_path, monkeypatch, from_arguments=True)

    declare(protects_data=False)
    assert destroy(tmp_path, monkeypatch, from_arguments=True) == 0


def test_an_up_deletes_the_unprotected_volumes_of_a_cluster_that_left_the_program(tmp_path: Path, monkeypatch) -> None:
    start_run(monkeypatch, "up", 1)
    assert destroy(tmp_path, monkeypatch, from_arguments=True) == 0


@pytest.mark.parametrize("last_run", [{}, {"from_arguments": True}], ids=["stack file", "program"])
def test_without_a_readable_configuration_the_user_confirms_the_deletion(tmp_path: Path, monkeypatch, last_run) -> None:
    monkeypatch.setattr(current_config, "read_without_secrets", lambda *_, **__: {})
    monkeypatch.setenv("ETCD_CLUSTER_DELETE_VOLUMES", "events")
    with pytest.raises(RefusalError, match="ETCD_CLUSTER_DELETE_VOLUMES=events,c,"):
        destroy(tmp_path, monkeypatch, **last_run)
    monkeypatch.setenv("ETCD_CLUSTER_DELETE_VOLUMES", "events,c")
    assert destroy(tmp_path, monkeypatch, **last_run) == 0


@pytest.mark.parametrize("is_adopted", [True, False])
def test_an_adoption_that_cannot_be_read_without_the_passphrase_is_not_checked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys, is_adopted: bool
) -> None:
    monkeypatch.setattr(export, "desired_state_commands", lambda _: [RecordedResource()])
    assert destroy(tmp_path, monkeypatch, authorities={"phase": "trust", "adopted": is_adopted}) == 0
    assert ("not checked whether members were given back" in capsys.readouterr().err) == is_adopted


def test_a_hypervisor_that_answers_causes_no_warning(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    (tmp_path / "virsh").write_text('#!/bin/sh\necho "$*" >>"$0.calls"\n')
    (tmp_path / "virsh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert destroy(tmp_path, monkeypatch, "libvirt:index/volume:Volume") == 0
    assert "qemu+ssh://kvm1/system" in (tmp_path / "virsh.calls").read_text()
    assert "not checked" not in capsys.readouterr().err
