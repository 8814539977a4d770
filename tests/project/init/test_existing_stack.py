"""`init` reads the project, and the stack that gets new members."""

from contextvars import copy_context
from ipaddress import ip_address
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.project.init.existing_stack import is_unrelated_project, project_addresses, read_stack
from etcd_cluster.project.init.vms.addresses import declare_vms
from etcd_cluster.stack import current_config


def test_the_advice_names_that_stack(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "Pulumi.yaml").write_text("name: etcd\n")
    (tmp_path / "Pulumi.staging.yaml").write_text("config: {}\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(current_config, "read_spec", lambda *_: None)
    assert "'pulumi up --stack staging'" in copy_context().run(lambda: read_stack("staging").members_advice)


def test_a_new_vm_cannot_have_the_address_of_a_member_in_another_stack(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "Pulumi.yaml").write_text("name: etcd\n")
    (tmp_path / "Pulumi.prod.yaml").write_text("config: {etcd-cluster:members: {m1: {address: 192.0.2.1}}}\n")
    monkeypatch.chdir(tmp_path)
    with pytest.raises(InvalidInputError, match=r"192\.0\.2\.1 is the address of m1 in Pulumi\.prod\.yaml"):
        declare_vms([None], [ip_address("192.0.2.1")], project_addresses())


@pytest.mark.parametrize(("program", "is_unrelated"), [("import pulumi_aws", True), ("import etcd_cluster", False)])
def test_a_project_that_never_names_this_tool_is_unrelated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, is_unrelated: bool
) -> None:
    monkeypatch.chdir(tmp_path)
    assert not is_unrelated_project()
    (tmp_path / "Pulumi.yaml").write_text("name: shop\n")
    (tmp_path / "__main__.py").write_text(program)
    assert is_unrelated_project() == is_unrelated
