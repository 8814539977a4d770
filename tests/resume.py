"""A plugin of pytest that lets a long run end after some time, and go on where it has stopped."""

import time
from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--passed", type=Path, help="a file with the tests that have passed; they do not run again")
    parser.addoption("--until", type=float, help="begin no further test after this time, in seconds since 1970")


def pytest_configure(config: pytest.Config) -> None:
    if config.option.passed:
        config.pluginmanager.register(Progress(config))


class Progress:
    """Each test gets its line at once, so a killed run loses only the tests that were running."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.file: Path = config.option.passed
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.touch()
        self.earlier = set(self.file.read_text().splitlines())
        self.unproved: set[str] = set()

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        self.config.hook.pytest_deselected(items=[item for item in items if item.nodeid in self.earlier])
        items[:] = [item for item in items if item.nodeid not in self.earlier]

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        if self.config.option.until and time.time() > self.config.option.until:
            pytest.skip("the time of this part is over")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if hasattr(self.config, "workerinput"):  # the first process gets the reports of all workers
            return
        if not (report.passed or hasattr(report, "wasxfail")):
            self.unproved.add(report.nodeid)
        if report.when == "teardown" and report.nodeid not in self.unproved:
            with self.file.open("a") as file:
                file.write(f"{report.nodeid}\n")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """A skipped test has not passed either."""
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.earlier:
            session.exitstatus = pytest.ExitCode.OK
        if session.exitstatus == pytest.ExitCode.OK and self.unproved:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.write_line(f"{self.file} has the tests that have passed. The next run has only the others.")
