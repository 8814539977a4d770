"""What only the simulated engine can do: choose each order, and stop between any two operations."""

from pathlib import Path
from random import Random

from tests.simulated_pulumi.histories import DESTROY, FIRST, FORKED, ONE, TWO, chain, simulate, up
from tests.simulated_pulumi.stack import KILLED, Stack


def test_independent_operations_run_in_each_order_and_a_seed_repeats_it(tmp_path: Path) -> None:
    def order(seed: int) -> str:
        random = Random(seed)  # noqa: S311
        result = simulate(Stack("p", "s"), up({"a": {}, "b": {"input": "@a"}, "z": {}}), tmp_path, order=random.choice)
        return "".join(one.name for one in result.operations)

    orders = [order(seed) for seed in range(8)]
    assert set(orders) == {"abz", "azb", "zab"}
    assert order(3) == orders[3]


def test_a_killed_run_has_recorded_each_operation_that_it_has_finished(tmp_path: Path) -> None:
    for finished in range(len(FORKED)):
        stack = Stack("p", "s")
        killed = simulate(stack, up(FORKED), tmp_path, killed_after=finished)
        assert (killed.code, len(killed.operations)) == (KILLED, finished)
        assert {one.name for one in stack.resources if one.custom} == {one.name for one in killed.operations}
        assert {one.name for one in simulate(stack, DESTROY, tmp_path).operations} == {
            one.name for one in killed.operations
        }


def test_a_preview_runs_no_operation_and_records_nothing(tmp_path: Path) -> None:
    stack = Stack("p", "s")
    simulate(stack, up(chain(ONE, **FIRST)), tmp_path)
    before = stack.export()
    preview = simulate(stack, up(chain(TWO, **FIRST)), tmp_path, is_preview=True)
    assert "create d" in map(str, preview.steps)  # its trigger is unknown
    assert (preview.operations, stack.export()) == ([], before)
