"""Runs a function in a new process without paying for its imports each time.

A server imports the modules once, and forks for each call. The test process cannot fork by itself: it has threads, and
other tests have changed the global state of its modules.
"""

import atexit
import json
import os
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any, NoReturn

PROJECT = Path(__file__).parents[2]


def call(module: str, *arguments: Any, checkout: Path = PROJECT) -> subprocess.CompletedProcess[str]:
    """Run the function that `module` passes to `serve`, with the current environment, and return its output."""
    server = _server(module, checkout)
    with tempfile.TemporaryDirectory() as folder:
        try:
            server.stdin.write(json.dumps([folder, dict(os.environ), arguments]) + "\n")
            server.stdin.flush()
            code = int(server.stdout.readline())
        except BaseException:
            _server.cache_clear()  # the next call must not read the answer to this one
            raise
        output, errors = (Path(folder, name).read_text() for name in ("stdout", "stderr"))
    return subprocess.CompletedProcess(server.args, code, output, errors)


@cache
def _server(module: str, checkout: Path) -> subprocess.Popen[str]:
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    server = subprocess.Popen([sys.executable, "-m", module], cwd=checkout, text=True, **pipes)
    atexit.register(server.communicate)
    return server


def serve(function: Callable[..., None]) -> None:
    """Answer each line of standard input with the exit code of a fork that has called the function."""
    for line in sys.stdin:
        if not (child := os.fork()):
            _run_and_exit(function, *json.loads(line))
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)  # noqa: T201


def _run_and_exit(function: Callable[..., None], folder: str, environment: dict[str, str], arguments: list) -> NoReturn:
    code = 1
    try:
        for name, stream in {"stdout": sys.stdout, "stderr": sys.stderr}.items():
            os.dup2(os.open(Path(folder, name), os.O_WRONLY | os.O_CREAT), stream.fileno())
        os.environ.clear()
        os.environ.update(environment)
        function(*arguments)
        code = 0
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)
