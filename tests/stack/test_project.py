"""The configuration files of a project, and stacks that wait for each other."""

import os
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack.project import configuration_file, promotion_circle
from etcd_cluster.stack.text_file import read_text_file, replace_text_file

OWN = "organization/etcd/production"


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project, with its stacks in another folder."""
    (tmp_path / "stacks").mkdir()
    (tmp_path / "Pulumi.yaml").write_text("name: etcd\nstackConfigDir: stacks\n")
    (tmp_path / "deep").mkdir()
    monkeypatch.chdir(tmp_path / "deep")
    return tmp_path


def follow(project: Path, stack: str, other: str) -> None:
    text = f"config:\n  etcd-cluster:promotion:\n    from: {other}\n"
    (project / f"stacks/Pulumi.{stack}.yaml").write_text(text)


@pytest.mark.parametrize("stack", ["production", "me/production", "me/etcd/production"])
def test_a_stack_has_its_file_where_pulumi_has_it(project: Path, stack: str) -> None:
    assert configuration_file(stack) == project / "stacks/Pulumi.production.yaml"


def test_a_stack_of_another_project_has_no_file_here(project: Path) -> None:
    with pytest.raises(OperationError, match=f"me/other/production is not a stack of the project in {project}"):
        configuration_file("me/other/production")


def test_stacks_that_wait_for_each_other_are_a_circle(project: Path) -> None:
    follow(project, "staging", "dev")
    assert not promotion_circle(OWN, "staging")
    follow(project, "dev", "organization/etcd/production")
    assert promotion_circle(OWN, "staging") == ("production", "staging", "dev", "production")
    follow(project, "dev", "staging")
    assert promotion_circle(OWN, "staging") == ("production", "staging", "dev", "staging")
    assert promotion_circle(OWN, "production") == ("production", "production")


def test_a_stack_of_another_organization_can_have_the_same_name(project: Path) -> None:
    follow(project, "production", "trials/production")
    assert not promotion_circle("acme/etcd/production", "trials/production")
    assert promotion_circle("acme/etcd/production", "acme/production") == ("production", "production")


def test_a_stack_of_another_project_can_have_the_same_name(project: Path) -> None:
    assert not promotion_circle(OWN, "organization/staging/production")
    follow(project, "dev", "organization/staging/production")
    assert not promotion_circle(OWN, "dev")


@pytest.mark.parametrize(
    "data", ["\ufeffa: é\r\n".encode(), "\ufeffa: é".encode("utf-16-be"), "a: é\n".encode("utf-16")]
)
def test_a_file_keeps_its_encoding_its_mode_and_the_link_to_it(tmp_path: Path, data: bytes) -> None:
    file, link = tmp_path / "file", tmp_path / "link"
    file.write_bytes(data)
    file.chmod(0o640)
    if os.geteuid() == 0:
        os.chown(file, 1234, 1234)  # of a user who runs the command with sudo
    owner = file.stat().st_uid
    link.symlink_to(file)
    replace_text_file(link, *read_text_file(link))
    assert file.read_bytes() == data
    assert (link.is_symlink(), file.stat().st_mode & 0o777, file.stat().st_uid) == (True, 0o640, owner)


def test_a_file_in_an_old_encoding_is_named(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes("a: é".encode("latin-1"))
    with pytest.raises(OperationError, match="file is not in UTF-8: save the file in UTF-8"):
        read_text_file(tmp_path / "file")
