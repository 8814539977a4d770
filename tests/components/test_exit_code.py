"""`exit_on_error` prints a refusal, stays silent after a failed resource, and hides no bug."""

import pulumi
import pytest
from pulumi.runtime import stack

from etcd_cluster.components.engine.exit_code import ENGINE_HAS_STOPPED, exit_on_error


@pytest.mark.parametrize(
    ("error", "cause", "raised", "printed"),
    [
        (pulumi.RunError("refused"), None, SystemExit, ["refused"]),
        (pulumi.RunError(ENGINE_HAS_STOPPED), None, SystemExit, []),
        (Exception("context canceled"), pulumi.RunError(ENGINE_HAS_STOPPED), SystemExit, []),
        (KeyError("a bug"), None, KeyError, []),
    ],
)
def test_only_a_refusal_is_printed(error, cause, raised, printed, monkeypatch: pytest.MonkeyPatch) -> None:
    errors: list[str] = []
    monkeypatch.setattr(pulumi.log, "error", errors.append)
    monkeypatch.setattr(stack, "wait_for_rpcs", stack.wait_for_rpcs)  # restores it after the test
    with pytest.raises(raised), exit_on_error():
        raise error from cause
    assert errors == printed
