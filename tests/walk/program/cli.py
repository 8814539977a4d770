"""Pulumi's command line, as the product sees it: the `pulumi` that it starts, and the one that has started it."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from subprocess import CompletedProcess
from types import SimpleNamespace

from etcd_cluster.stack.passphrase import MISSING
from etcd_cluster.stack.pulumi_run import PLUGIN, current_run
from tests.walk.hosts import Run
from tests.walk.program.stack_file import SECRET_KEYS, stack_config

_parents: list[SimpleNamespace] = []  # of the process that runs now


def this_process() -> SimpleNamespace:
    """Stand in for `psutil.Process`."""
    return SimpleNamespace(parents=lambda: _parents, memory_info=lambda: SimpleNamespace(vms=1 << 40))


@contextmanager
def started_by_pulumi(run: Run, *, is_command: bool = True) -> Iterator[None]:
    """In this context, a command or the program finds Pulumi among its parent processes. Otherwise it was typed."""

    def process(*arguments: str) -> SimpleNamespace:
        return SimpleNamespace(pid=run.pid, cmdline=lambda: arguments, terminal=lambda: None)

    outside, was_in_program, run.is_in_program = [*_parents], run.is_in_program, not is_command
    plugin = PLUGIN if is_command else "pulumi-language-python"
    _parents[:] = [process(plugin, "127.0.0.1:1"), process("pulumi", *run.arguments, "--stack", "s")]
    current_run.cache_clear()
    try:
        yield
    finally:
        _parents[:], run.is_in_program = outside, was_in_program
        current_run.cache_clear()


def answer(run: Run, arguments: tuple[str, ...]) -> CompletedProcess[str]:
    """Run a `pulumi` that the product has started. Pulumi does not pass on a passphrase that was typed for it."""
    world, shows_secrets = run.world, "--show-secrets" in arguments
    if shows_secrets and world.is_passphrase_typed and _parents:
        return CompletedProcess(arguments, 255, "", f"error: {MISSING} with PULUMI_CONFIG_PASSPHRASE")
    match arguments:
        case ["stack", "export", *_]:
            printed = world.stack.export_text if shows_secrets else world.stack.export_text_without_secrets
        case ["config", "--json", *_]:
            config = stack_config(world.configuration).items()
            entries = {key: _config_entry(key, text, shows_secrets=shows_secrets) for key, text in config}
            printed = json.dumps(entries)
        case ["stack", "ls", "--json"]:
            printed = json.dumps([{"name": "s"}])
        case ["version" | "whoami" | "plugin" | "about", *_]:
            return CompletedProcess(arguments, 255, "", "error: not simulated")
        case _:
            raise NotImplementedError(f"pulumi {' '.join(arguments)}")
    return CompletedProcess(arguments, 0, printed, "")


def _config_entry(key: str, text: str, *, shows_secrets: bool) -> dict[str, object]:
    is_secret = key in SECRET_KEYS
    return {"secret": is_secret} | ({"value": text} if shows_secrets or not is_secret else {})
