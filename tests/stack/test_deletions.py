"""Data is deleted only if today's configuration allows it."""

import json
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import deletions, run_notes
from etcd_cluster.stack.deletions import DeclaredCluster
from etcd_cluster.stack.pulumi_run import PulumiRun
from tests.helpers.desired_states import desired

IN_FILE = desired(1)
IN_PROGRAM = copy_with(IN_FILE, from_arguments=True)


@pytest.fixture
def configure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Write a `pulumi` that prints these keys, and that lacks the passphrase."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))

    def write(code: int = 0, **keys: str) -> None:
        printed = json.dumps({f"etcd-cluster:{key}": {"value": value} for key, value in keys.items()})
        script = f"#!/bin/sh\ncase $* in *--show-secrets*) exit 1;; esac\necho '{printed}'\nexit {code}\n"
        (tmp_path / "pulumi").write_text(script)
        (tmp_path / "pulumi").chmod(0o755)

    return write


@pytest.mark.parametrize(
    ("keys", "is_allowed"),
    [
        ({"name": "c", "on_leave": "delete_data"}, True),
        ({"name": " c ", "on_leave": " Delete_Data "}, True),
        ({"name": "c", "on_leave": "keep_data"}, False),
        ({"name": "c", "on_leave": "delete"}, False),
        ({"name": "c"}, False),
        ({"name": "other", "on_leave": "delete_data"}, False),
        ({"name": "c", "on_leave": "delete_data", "code": 1}, False),
    ],
)
def test_the_file_must_be_readable_and_say_so(configure, keys, is_allowed: bool) -> None:
    configure(**keys)
    assert deletions.may_delete_data(IN_FILE) == is_allowed


def test_the_file_does_not_count_if_the_run_overrides_its_environment(configure, monkeypatch) -> None:
    configure(name="c", on_leave="delete_data")
    monkeypatch.setattr(deletions, "current_run", lambda: PulumiRun(options={"--override-env": "a=b"}))
    assert not deletions.may_delete_data(IN_FILE)


def test_a_program_allows_it_only_for_the_run_in_which_it_has_said_so(configure, monkeypatch) -> None:
    configure(name="c", on_leave="delete_data")
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(identity="1"))
    assert not deletions.may_delete_data(IN_PROGRAM)
    deletions.note_declared_cluster(IN_PROGRAM.stack, "c", DeclaredCluster(protects_data=True, deletes_data=True))
    assert deletions.may_delete_data(IN_PROGRAM)
    assert not deletions.may_delete_data(copy_with(IN_PROGRAM, cluster="neighbour"))
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(identity="2"))
    assert not deletions.may_delete_data(IN_PROGRAM)


def test_a_host_is_released_only_for_its_address_and_in_one_run(configure, monkeypatch) -> None:  # noqa: ARG001
    moved = copy_with(IN_FILE, members=(copy_with(IN_FILE.target("m1"), address="192.0.2.99"),))
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(identity="1"))
    deletions.release_host(IN_FILE, "m1")
    assert (deletions.is_host_released(IN_FILE, "m1"), deletions.is_host_released(moved, "m1")) == (True, False)
    monkeypatch.setattr(run_notes, "current_run", lambda: PulumiRun(identity="2"))
    assert not deletions.is_host_released(IN_FILE, "m1")
