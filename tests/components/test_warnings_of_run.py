"""The result of a run knows of every warning, whether the program or one of its commands printed it."""

import pulumi
import pytest

from etcd_cluster.components.engine import messages
from etcd_cluster.stack import diagnostics, run_notes
from etcd_cluster.stack.pulumi_run import PulumiRun


class StackResource:
    """Stands for the root resource of one run."""


@pytest.mark.parametrize("warn", [messages.warn, diagnostics.warn])
def test_a_warning_counts_only_in_its_own_run(warn, tmp_path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    for identity in ("1", "2"):
        run, root = PulumiRun(engine="127.0.0.1:1", identity=identity), StackResource()
        monkeypatch.setattr(run_notes, "current_run", lambda run=run: run)
        monkeypatch.setattr(pulumi.runtime, "get_root_resource", lambda root=root: root)
        diagnostics.inform("no risk")
        assert not messages.has_warned()
        warn("a risk")
        assert messages.has_warned()
