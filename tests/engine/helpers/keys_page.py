"""Follows the steps of docs/keys.md, word for word."""

import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from textwrap import dedent

from tests.engine.helpers import nodes
from tests.engine.helpers.shop import Shop
from tests.engine.helpers.stack import PROJECT, SECONDS, Stack


def blocks(page: str, heading: str) -> list[str]:
    section = (PROJECT / "docs" / page).read_text().partition(f"# {heading}\n")[2].partition("\n#")[0]
    found = re.findall(r"```sh\n(.*?) *```", section, re.DOTALL)
    assert found, f"{page} has no commands under '{heading}'"
    return [dedent(block) for block in found]


def type_in(stack: Stack, commands: str, typed: str) -> str:
    """Each line gets the same input."""
    printed = ""
    for command in re.sub("--stack (production|rehearsal)", f"--stack {stack.name}", commands).splitlines():
        argv = [PROJECT / "lab/run", "bash", "-ec", command]
        environment = stack.environment() | {"PULUMI_SKIP_CONFIRMATIONS": "true"}
        done = subprocess.run(
            argv, cwd=PROJECT, env=environment, input=typed, capture_output=True, text=True, timeout=SECONDS
        )
        printed += done.stdout + done.stderr
        assert done.returncode == 0, command + printed
    return printed


STOP, RESTORE, START = blocks("keys.md", "Get a namespace back")


@contextmanager
def stopped_controllers(shop: Shop) -> Iterator[None]:
    nodes.run(shop.machines, shop.node, STOP)
    yield
    nodes.run(shop.machines, shop.node, START)


def restore_shop(stack: Stack, source: str = "latest") -> str:
    """What the commands print. They must succeed."""
    return type_in(stack, RESTORE.replace("latest", source), f"{stack.name}\n")
