import json
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import pytest

from etcd_cluster.stack import cache
from etcd_cluster.stack.cache import SharedResult
from etcd_cluster.stack.lock import lock_path

PROJECT = Path(__file__).parents[2]
DESIRED = json.dumps({"stack": "s", "members": ["m1", "m2"]})
FOUND = {"m1": SharedResult("m1 is fine", "{}"), "m2": SharedResult("m2 is fine", "[]")}


@pytest.fixture(autouse=True)
def _own_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


class Counted:
    """Returns these results and counts its calls."""

    def __init__(self, found: dict[str, SharedResult]) -> None:
        self.found, self.times = found, 0

    def __call__(self) -> dict[str, SharedResult]:
        self.times += 1
        return self.found


def test_commands_that_run_at_the_same_time_share_a_result() -> None:
    find = Counted(FOUND)
    assert cache.shared_result("join", DESIRED, "m1", find) == FOUND["m1"]
    assert cache.shared_result("join", DESIRED, "m2", find) == FOUND["m2"]
    assert find.times == 1


def test_a_member_without_a_shared_result_runs_its_own_command() -> None:
    find = Counted({"m1": FOUND["m1"]})
    assert cache.shared_result("join", DESIRED, "m2", find) is None
    assert cache.shared_result("join", DESIRED, "m1", find) == FOUND["m1"]
    assert find.times == 1


def test_a_command_uses_only_recent_results(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    find = Counted(FOUND)
    for seconds, times in ((0.0, 1), (1.0, 1), (4.0, 2)):
        monkeypatch.setattr(cache, "STARTED_AT", time.time() + seconds)
        cache.shared_result("join", DESIRED, "m1", find)
        assert find.times == times


def test_results_are_not_shared_between_different_questions_or_desired_states() -> None:
    find = Counted(FOUND)
    other = json.dumps({"stack": "s", "members": ["m1", "m2", "m3"]})
    for question, wanted in (("join", DESIRED), ("preflight", DESIRED), ("join", other), ("join", DESIRED)):
        cache.shared_result(question, wanted, "m1", find)
    assert find.times == 4


def test_an_incomplete_cache_file_is_ignored() -> None:
    find = Counted(FOUND)
    cache.shared_result("join", DESIRED, "m1", find)
    lock_path("s shared join").with_suffix(".json").write_text('{"key": "')
    assert cache.shared_result("join", DESIRED, "m1", find) == FOUND["m1"]
    assert find.times == 2


def test_a_command_with_a_shared_result_imports_nothing_slow() -> None:
    code = """
        import sys
        import etcd_cluster.cli.main
        print(*sorted({"asyncio", "asyncssh", "cryptography", "pulumi", "pydantic", "rich", "yaml"} & set(sys.modules)))
        """
    done = subprocess.run([sys.executable, "-c", textwrap.dedent(code)], cwd=PROJECT, capture_output=True, text=True)
    assert done.stdout == "\n", done.stderr
