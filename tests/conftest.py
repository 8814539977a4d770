"""Settings of the processes that run the tests."""

import gc
import os
import signal
from collections.abc import Iterator

import pytest
from xdist.remote import Producer
from xdist.scheduler import LoadFileScheduling

from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.local import progress
from tests.helpers.needs import require_programs, require_root

SHARED_CLUSTER = "tests/engine/running/"

# The tests of the planner keep many states. With the default, 700, collections take a quarter of their time.
gc.set_threshold(50_000)

# On a machine with a proxy, servers of the tests and the engine of Pulumi are still reached directly.
_EXCEPTIONS = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
os.environ["no_proxy"] = ",".join(filter(None, ["127.0.0.1,localhost", _EXCEPTIONS]))

# A shell starts `make test &` with SIGINT ignored. Children would inherit that, and tests of Ctrl-C would never end.
signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_configure(config: pytest.Config) -> None:
    """Leaves out the tests on machines, unless a path or `-m` asks for them."""
    if config.args_source is not pytest.Config.ArgsSource.ARGS and not config.option.markexpr:
        config.option.markexpr = "not engine and not vm"


@pytest.fixture(scope="session", autouse=True)
def _unbroken_messages() -> Iterator[None]:
    """Tests search messages for phrases, so no line is broken. The tests of the layout undo this."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMNS", "4000")
        yield


@pytest.fixture(autouse=True)
def _no_subject() -> Iterator[None]:
    """A command that runs in this process must not leave its stack for the advice of later tests."""
    previous = SUBJECT.set(Subject())
    yield
    SUBJECT.reset(previous)


@pytest.fixture(autouse=True)
def _new_command() -> None:
    """Let each test print as many progress lines as a command, although all tests share one process."""
    progress._printed = 0


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Checks what the markers of a test need, before any of its fixtures runs."""
    for marker in item.iter_markers("needs"):
        require_programs(*marker.args)
    if item.get_closest_marker("vm"):
        require_root()


class ByCluster(LoadFileScheduling):
    """Gives a worker whole files, and all files that share a cluster together."""

    def _split_scope(self, nodeid: str) -> str:
        return SHARED_CLUSTER if nodeid.startswith(SHARED_CLUSTER) else super()._split_scope(nodeid)


def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> ByCluster | None:
    return ByCluster(config, log) if config.option.dist == "loadfile" else None
