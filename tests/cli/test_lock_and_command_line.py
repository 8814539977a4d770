import resource
import signal
import subprocess
import sys
import textwrap
from functools import partial
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.stack import lock
from etcd_cluster.stack.lock import change_under_lock, stack_lock
from tests.cli.calls import PROJECT, run_program

SECRET = "-----BEGIN OPENSSH PRIVATE KEY-----"


@pytest.fixture(autouse=True)
def _own_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


def test_a_second_run_reports_the_run_that_has_the_lock() -> None:
    with (
        stack_lock("s", "converge", 0),
        pytest.raises(RefusalError, match=r"'converge' of \S+@\S+, stack s, process \d+, since"),
        stack_lock("s", "leave", 0),
    ):
        pass


def test_a_change_that_waits_for_another_member_releases_the_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    back = False

    def join(_: float) -> None:
        nonlocal back
        with stack_lock("s", "join", -1):
            back = True

    def leave() -> str:
        if not back:
            raise RefusalError("m1 is away", retryable=True)
        return "left"

    monkeypatch.setattr("etcd_cluster.stack.lock.time.sleep", join)
    assert change_under_lock("s", "leave", 60, leave) == "left"


def test_a_refusal_is_final_if_it_is_not_retryable_or_the_time_is_over(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock, "TURN", 0)

    def refused(*, retryable: bool) -> str:
        raise RefusalError("m1 is away", retryable=retryable)

    for retryable, seconds in ((False, 60), (True, -1)):
        with pytest.raises(RefusalError, match="m1 is away"):
            change_under_lock("s", "leave", seconds, partial(refused, retryable=retryable))


def test_the_time_limit_starts_again_with_each_new_reason_to_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock, "TURN", 0.03)
    away = ["m1", "m2", "m3"]

    def leave() -> str:
        if away:
            raise RefusalError(f"{away.pop()} is away", retryable=True)
        return "left"

    assert change_under_lock("s", "leave", 0.05, leave) == "left"


def test_two_stacks_have_different_locks() -> None:
    with stack_lock("s", "converge", 0), stack_lock("t", "converge", 0):
        pass


def test_the_lock_of_a_killed_process_is_released() -> None:
    code = """
        import os, signal
        from etcd_cluster.stack.lock import stack_lock
        with stack_lock("s", "converge", 0):
            os.kill(os.getpid(), signal.SIGKILL)
        """
    killed = subprocess.run([sys.executable, "-c", textwrap.dedent(code)], cwd=PROJECT, check=False)
    assert killed.returncode == -signal.SIGKILL
    with stack_lock("s", "converge", 0):
        pass


def test_an_error_of_a_full_disk_has_the_path_of_the_lock_file() -> None:
    none, most = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, most))
    try:
        with (
            pytest.raises(OperationError, match=r"/locks/\w+, the lock file of s, cannot be written: "),
            stack_lock("s", "up", 0),
        ):
            raise AssertionError("the stack was locked")
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (none, most))


def test_an_error_in_the_input_does_not_print_its_value() -> None:
    done = run_program(
        "converge",
        stdin=f'{{"members": [{{"name": "m1", "host": {{"private_key": "{SECRET}", "port": "{SECRET}"}}}}]}}',
    )
    assert done.returncode == 2
    assert "members.0.host.port" in done.stderr
    assert SECRET not in done.stderr
    assert "Traceback" not in done.stderr


def test_the_imports_of_every_run_start_no_process_and_do_not_include_rich() -> None:
    """Pulumi starts one process for each resource, and users wait for all of them."""
    code = """
        import sys
        sys.addaudithook(lambda event, given: event == "subprocess.Popen" and print(given))
        from etcd_cluster.cli.members import join_on_hosts
        from etcd_cluster.cli.shared.catalog import load_command
        for name in ("converge", "join", "leave", "shutdown", "vacate", "guard", "preflight"):
            load_command(name)
        print(*{"rich", "asyncssh"} & set(sys.modules))
        """
    done = subprocess.run([sys.executable, "-c", textwrap.dedent(code)], cwd=PROJECT, capture_output=True, text=True)
    assert done.stdout == "asyncssh\n", done.stderr


def test_the_preflight_imports_no_planner() -> None:
    code = "import sys, etcd_cluster.cli.preflight.checks; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", code], cwd=PROJECT, capture_output=True, text=True, check=True)
    assert "etcd_cluster.plan" not in done.stdout


def test_an_unknown_member_is_named() -> None:
    done = run_program("leave", "m7", stdin='{"cluster": "c", "stack": "s", "members": []}')
    assert done.returncode == 2
    assert "m7" in done.stderr


def test_a_refusal_has_its_own_exit_code_and_no_standard_output() -> None:
    done = run_program("converge", stdin='{"cluster": "c", "stack": "s", "members": []}')
    assert (done.returncode, done.stdout) == (3, "")
    assert "converge was refused" in done.stderr


def test_a_command_without_a_stack_and_without_input_asks_for_the_stack() -> None:
    done = run_program("status", stdin="")
    assert done.returncode == 2
    assert "name the stack with --stack NAME" in done.stderr
