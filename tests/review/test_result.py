"""The end of `pulumi up`. Pulumi prints each line beside that of the run before."""

import pytest

from etcd_cluster.review.changes import Changes
from etcd_cluster.review.result import result_lines
from etcd_cluster.state.recorded import RolloutOutput

RUNS = [
    RolloutOutput(),
    RolloutOutput(state="3 of 3 members healthy"),
    RolloutOutput(state="3 of 3 members healthy", done=["restart m1"] * 50, waiting=["m2"], warnings=2),
]


@pytest.mark.parametrize("run", RUNS)
def test_each_line_has_its_place_in_every_run(run: RolloutOutput) -> None:
    lines = result_lines("c", Changes(), run, "status")
    assert [line.partition(": ")[0] for line in lines] == ["Changed", "Done", "Now", "Attention"]


def test_a_problem_comes_before_the_number_of_healthy_members() -> None:
    run = RolloutOutput(state="3 of 3 members healthy", problems=["a client port is closed"])
    assert result_lines("c", Changes(), run, "status")[2].startswith("Now: needs attention: a client port is closed")
