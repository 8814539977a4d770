"""What a first `pulumi up` ends with."""

from pathlib import Path

import pytest

from tests.components.stacks import RELEASE, existing
from tests.helpers.program import PROJECT, run_with_messages

pytestmark = pytest.mark.slow
CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1")}


def test_a_cluster_without_stack_outputs_prints_commands_with_its_name(tmp_path: Path) -> None:
    program = tmp_path / "program.py"
    arguments = CONFIG | {"probe": False}
    program.write_text(
        f"import os\nfrom etcd_cluster import Cluster\nos.chdir({str(tmp_path)!r})\nCluster('c', **{arguments!r})\n"
    )
    _, printed = run_with_messages({}, None, program, preview=False)
    assert "The certificates of its clients are in .clients/test/c\n" in printed
    assert "Check it: etcd-cluster status --cluster c --stack test\n" in printed


def test_a_preview_does_not_say_that_the_cluster_runs() -> None:
    assert "has the members" not in run_with_messages(CONFIG, None, PROJECT / "__main__.py")[1]
