"""What the program's `install` script does on a simulated host. It reads the real settings and certificates."""

import re
from functools import lru_cache
from typing import NamedTuple

from etcd_cluster.components.remote.shell_input import readable_input
from tests.walk import contents
from tests.walk.configuration import GIB
from tests.walk.program.stack_file import SNAPSHOT_COUNTS
from tests.walk.world import Machine

SETTINGS = {count: name for name, count in SNAPSHOT_COUNTS.items()}


class Installed(NamedTuple):
    directories: frozenset[str]
    setup: str
    has_backups: bool


def install(machine: Machine, stdin: str, time: int) -> None:
    directories, machine.setup, machine.backups = _read(stdin)
    machine.installed, machine.has_user, machine.installed_at = machine.installed | directories, True, time


@lru_cache
def _read(stdin: str) -> Installed:
    text = readable_input(stdin)
    stores = re.findall(r"(?<= )/opt/etcd/((?:releases|settings)/[\w.+-]+)", text)
    settings = next(store for store in stores if store.startswith("settings/")).removeprefix("settings/")
    fingerprint, bundle = re.search(r"^([0-9a-f]{16})\n(==> .*)", text, re.MULTILINE | re.DOTALL).groups()
    setup, keep = _value("SETUP_DIGEST=", text), _value("KEEP_LAST=", text)
    quota = int(_value("quota-backend-bytes: ", text)) // GIB
    contents.meanings[settings] = f"{SETTINGS[int(_value('snapshot-count: ', text))]}-{quota}"
    contents.has_gateway[settings] = "enable-grpc-gateway: true" in text
    contents.meanings[setup] = f"backups-{keep}" if keep else "no-backups"
    contents.certificates[fingerprint] = dict(re.findall(r"^==> (\S+)\.crt \d+\n([^>]+-\n)", bundle, re.MULTILINE))
    return Installed(frozenset([*stores, f"credentials/{fingerprint}"]), setup, bool(keep))


def _value(start: str, text: str) -> str:
    found = re.search(rf"{start}([0-9a-f]+)", text)
    return found[1] if found else ""
