"""A small language host for Python.

Pulumi starts it to install a virtual environment, and to run a program or a plugin in it.
"""

# ruff: noqa: ARG002, N802 - gRPC defines these names and signatures

import asyncio
import gc
import os
import runpy
import selectors
import signal
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from importlib import metadata
from pathlib import Path
from types import TracebackType
from typing import NoReturn

import grpc
from pulumi import RunError
from pulumi.automation import _server
from pulumi.automation._server import LanguageServer
from pulumi.runtime import run_in_stack
from pulumi.runtime.proto import language_pb2 as messages
from pulumi.runtime.proto import language_pb2_grpc, plugin_pb2

UNLIMITED = [("grpc.max_receive_message_length", -1), ("grpc.max_send_message_length", -1)]
PARENT_POLL_SECONDS = 0.5
FAILED = "program exited with non-zero exit code: {}"
ERROR_WAS_SHOWN = 32  # with this exit code, the engine adds no message
MISTAKEN = "Program failed with an unhandled exception:"
THREADS = 16  # each running plugin holds one

plugins: list[subprocess.Popen[bytes]] = []
exit_codes: list[object] = []  # with which the current program has called sys.exit


class LanguageHost(LanguageServer):
    """The server of the SDK, which runs programs, and the requests that it does not implement.

    One `Run` at a time.
    """

    def __init__(self, engine_address: str) -> None:
        super().__init__(program=lambda: None)
        self._running = threading.Lock()
        self._engine_address = engine_address

    def Handshake(
        self, request: messages.LanguageHandshakeRequest, context: grpc.ServicerContext
    ) -> messages.LanguageHandshakeResponse:
        """Return an empty response: the command line has the address of the engine."""
        return messages.LanguageHandshakeResponse()

    def GetPluginInfo(
        self, request: object, context: grpc.ServicerContext
    ) -> plugin_pb2.PluginInfo:
        """Return the version of the SDK that runs the program."""
        return plugin_pb2.PluginInfo(version=metadata.version("pulumi"))

    def InstallDependencies(
        self, request: messages.InstallDependenciesRequest, context: grpc.ServicerContext
    ) -> Iterator[messages.InstallDependenciesResponse]:
        """Return the output of the commands that the official host runs for the toolchain pip."""
        for task, argv in installation_commands(request.info):
            done = subprocess.run(argv, cwd=request.info.program_directory, capture_output=True)
            yield messages.InstallDependenciesResponse(stdout=done.stdout, stderr=done.stderr)
            if done.returncode != 0:
                problem = f"{task} via '{' '.join(argv)}': exit status {done.returncode}"
                context.abort(grpc.StatusCode.UNKNOWN, problem)

    def RuntimeOptionsPrompts(
        self, request: messages.RuntimeOptionsRequest, context: grpc.ServicerContext
    ) -> messages.RuntimeOptionsResponse:
        """Return no questions."""
        return messages.RuntimeOptionsResponse()

    def GetProgramDependencies(
        self, request: messages.GetProgramDependenciesRequest, context: grpc.ServicerContext
    ) -> messages.GetProgramDependenciesResponse:
        """Return all packages of the virtual environment."""
        installed = sorted(
            (found.metadata["Name"], found.version) for found in metadata.distributions()
        )
        return messages.GetProgramDependenciesResponse(
            dependencies=[
                messages.DependencyInfo(name=name, version=version) for name, version in installed
            ]
        )

    def Run(
        self, request: messages.RunRequest, context: grpc.ServicerContext
    ) -> messages.RunResponse:
        """Return when the program has registered all resources.

        Errors of the program are logged before. As with the official host, the engine adds a
        message of its own to a RunError, but not to other exceptions.
        """
        with self._running:
            exit_codes.clear()
            entry = entry_point(request)
            self.program = lambda: run_program(entry, Path(request.pwd))
            # The SDK looks for the engine here. Without one, `pulumi.log` prints to standard error.
            request.args.insert(0, self._engine_address)
            try:
                response = super().Run(request, context)  # type: ignore[no-untyped-call]
            except asyncio.InvalidStateError:
                # After an error, the SDK cancels what is left. The official host just ends.
                response = messages.RunResponse(error="cancelled")
            code: object = (
                ERROR_WAS_SHOWN
                if response.error.startswith(MISTAKEN)
                else int(bool(response.error))
            )
            code = exit_codes[0] if exit_codes else code
        if code in {0, None, ERROR_WAS_SHOWN}:
            return messages.RunResponse(bail=code == ERROR_WAS_SHOWN)
        return messages.RunResponse(error=FAILED.format(code))

    def RunPlugin(
        self, request: messages.RunPluginRequest, context: grpc.ServicerContext
    ) -> Iterator[messages.RunPluginResponse]:
        """Return the output of a plugin, then its exit code. It ends with the request."""
        try:
            plugin = start_plugin(request)
        except FileNotFoundError as missing:
            problem = f"{missing.filename} does not exist: create the environment of the plugin"
            context.abort(grpc.StatusCode.FAILED_PRECONDITION, problem)
        plugins.append(plugin)
        if not context.add_callback(plugin.kill):
            plugin.kill()
        yield from plugin_output(plugin)
        yield messages.RunPluginResponse(exitcode=plugin.wait())


def virtualenv_of(program: messages.ProgramInfo) -> Path:
    """Return the folder that the options of the runtime name."""
    options = dict(program.options.items())
    return Path(program.root_directory, str(options.get("virtualenv", "venv")))


def installation_commands(program: messages.ProgramInfo) -> Iterator[tuple[str, list[str]]]:
    """Return each task of `pulumi install` with its command (sdk/python/toolchain/pip.go)."""
    virtualenv = virtualenv_of(program)
    python = os.environ.get("PULUMI_PYTHON_CMD") or "python3"
    pip = [str(virtualenv / "bin/python"), "-m", "pip", "install"]
    yield "creating virtual environment", [python, "-m", "venv", str(virtualenv)]
    yield "updating pip, setuptools, and wheel", [*pip, "--upgrade", "pip", "setuptools", "wheel"]
    if Path(program.program_directory, "requirements.txt").exists():
        yield "installing dependencies", [*pip, "-r", "requirements.txt"]


def start_plugin(request: messages.RunPluginRequest) -> subprocess.Popen[bytes]:
    """Start the folder of the plugin in its own virtual environment, as the official host does."""
    virtualenv = virtualenv_of(request.info)
    activated = {"PATH": f"{virtualenv}/bin:{os.environ['PATH']}", "VIRTUAL_ENV": str(virtualenv)}
    requested = dict(variable.split("=", 1) for variable in request.env)
    return subprocess.Popen(
        [virtualenv / "bin/python", request.info.program_directory, *request.args],
        cwd=request.pwd or None,
        env=os.environ | activated | requested,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )


def plugin_output(plugin: subprocess.Popen[bytes]) -> Iterator[messages.RunPluginResponse]:
    """Return what the plugin prints, as soon as it does."""
    with selectors.DefaultSelector() as selector:
        for name in ("stdout", "stderr"):
            selector.register(getattr(plugin, name), selectors.EVENT_READ, name)
        while selector.get_map():
            for stream, _ in selector.select():
                printed = os.read(stream.fd, 65536)
                if not printed:
                    selector.unregister(stream.fileobj)
                elif stream.data == "stdout":
                    yield messages.RunPluginResponse(stdout=printed)
                else:
                    yield messages.RunPluginResponse(stderr=printed)


def entry_point(request: messages.RunRequest) -> Path:
    """Return the absolute path of the entry point, or of its `__main__.py` if it is a directory."""
    asked = Path(
        request.info.program_directory or request.pwd,
        request.info.entry_point or request.program or ".",
    )
    return (asked / "__main__.py" if asked.is_dir() else asked).resolve()


def run_program(entry: Path, directory: Path) -> None:
    """Run the file as `__main__`.

    An exception becomes a RunError with its traceback, without frames of this host.
    """
    os.chdir(directory)
    forget_modules_under(entry.parent)
    if sys.path[0] != str(entry.parent):
        sys.path.insert(0, str(entry.parent))
    if not entry.is_file():
        raise RunError(
            f"the program {entry} does not exist: create it, or correct `main` in Pulumi.yaml"
        )
    try:
        runpy.run_path(str(entry), run_name="__main__")
    except RunError:
        raise
    except Exception as mistake:
        raise RunError(program_traceback(mistake, entry)) from None


async def run_until_exit(program: Callable[[], None]) -> None:
    """Run the program as the SDK does, but record a call of `sys.exit` instead of reporting it."""
    try:
        await run_in_stack(program)
    except SystemExit as stop:
        exit_codes.append(stop.code)


def program_traceback(mistake: Exception, entry: Path) -> str:
    """Return the traceback as Python prints it, from the first frame of the program on."""
    frame: TracebackType | None = mistake.__traceback__
    while frame is not None and frame.tb_frame.f_code.co_filename != str(entry):
        frame = frame.tb_next
    lines = traceback.format_exception(type(mistake), mistake, frame)
    return f"{MISTAKEN}\n{''.join(lines)}"


def forget_modules_under(directory: Path) -> None:
    """Unload the modules of the program, so that a second run in this process reads them again."""
    ours, installed = f"{directory}{os.sep}", f"{Path(sys.prefix)}{os.sep}"
    for name, module in list(sys.modules.items()):
        origin = getattr(module, "__file__", None)
        if origin is None or name == "__main__":
            continue
        if origin.startswith(ours) and not origin.startswith(installed):
            del sys.modules[name]


def leave(code: int) -> NoReturn:
    """Exit at once, and leave no plugin behind."""
    for plugin in plugins:
        plugin.kill()
    os._exit(code)


def leave_with_parent(parent: int) -> None:
    """Exit when the engine has ended: a killed engine cannot ask this host to exit."""
    while os.getppid() == parent:
        time.sleep(PARENT_POLL_SECONDS)
    leave(1)


def main() -> None:
    """Serve the engine on a loopback port. The first line of the output is its number."""
    # Collections take a tenth of the CPU time of a run, and this process ends with the run.
    gc.disable()
    vars(_server)["run_in_stack"] = run_until_exit
    # The engine stops plugins with SIGINT, and waits 5 s.
    for farewell in (signal.SIGINT, signal.SIGTERM):
        signal.signal(farewell, lambda *_: leave(0))
    threading.Thread(target=leave_with_parent, args=(os.getppid(),), daemon=True).start()
    server = grpc.server(ThreadPoolExecutor(max_workers=THREADS), options=UNLIMITED)
    host = LanguageHost(engine_address=sys.argv[-1])
    language_pb2_grpc.add_LanguageRuntimeServicer_to_server(host, server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    sys.stdout.write(f"{port}\n")
    sys.stdout.flush()
    server.wait_for_termination()


if __name__ == "__main__":
    main()
