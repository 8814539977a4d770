"""`init --add` reads the stack that gets the new members."""

from contextvars import copy_context
from pathlib import Path

import pytest

from etcd_cluster.project.init.existing_stack import read_stack
from etcd_cluster.stack import current_config


def test_the_advice_names_that_stack(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "Pulumi.yaml").write_text("name: etcd\n")
    (tmp_path / "Pulumi.staging.yaml").write_text("config: {}\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(current_config, "read_spec", lambda *_: None)
    assert "'pulumi up --stack staging'" in copy_context().run(lambda: read_stack("staging").members_advice)
