"""Real Patroni with PostgreSQL. It runs in the lab, beside the machines."""

import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from tests.engine.conftest import lab
from tests.engine.helpers.stack import PROJECT, kill_tree

SECONDS = 120
CURL = (PROJECT / "lab/run", "curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "20")
LEADER_KEY = "/service/orders/leader"


@contextmanager
def started(log: Path, *argv: object) -> Iterator[None]:
    with log.open("w") as file:
        command = [PROJECT / "lab/run", *map(str, argv)]
        process = subprocess.Popen(command, cwd=log.parent, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    try:
        yield
    finally:
        kill_tree(process)


def wait_for(condition: Callable[[], object], log: Path) -> None:
    end = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < end, log.read_text()[-4000:]
        time.sleep(0.5)


def patroni_command(urls: Iterable[str], files: Path, folder: Path) -> list[object]:
    """With the settings of docs/patroni.md. `files` has those of a client."""
    programs = Path(lab("patroni").strip())
    etcd = {
        "hosts": [url.removeprefix("https://") for url in urls],
        "protocol": "https",
        "cacert": str(files / "ca.crt"),
        "cert": str(files / "client.crt"),
        "key": str(files / "client.key"),
    }
    if (files / "password").exists():
        etcd |= {"username": "patroni", "password": (files / "password").read_text()}
    postgresql = {
        "listen": "127.0.0.1:15432",
        "connect_address": "10.77.0.1:15432",
        "data_dir": str(folder / "data"),
        "bin_dir": str(programs),
        "pgpass": str(folder / "pgpass"),
        "parameters": {"unix_socket_directories": ""},
        "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
    }
    settings = {
        "scope": "orders",
        "namespace": "/service/",
        "name": "db1",
        "etcd3": etcd,
        "restapi": {"listen": "127.0.0.1:18008", "connect_address": "10.77.0.1:18008"},
        "bootstrap": {"dcs": {"ttl": 30, "loop_wait": 2, "retry_timeout": 10}},
        "postgresql": postgresql,
    }
    (folder / "patroni.yml").write_text(yaml.safe_dump(settings))
    # PostgreSQL does not run as root.
    return ["unshare", "--map-user=nobody", "--map-group=nogroup", programs / "patroni", folder / "patroni.yml"]


def is_primary() -> bool:
    return subprocess.run([*CURL, "http://127.0.0.1:18008/primary"], stdout=subprocess.DEVNULL).returncode == 0
