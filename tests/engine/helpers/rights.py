"""Every client tries every prefix, on every way into etcd."""

import json
import subprocess
from collections.abc import Iterable
from pathlib import Path

from tests.engine.conftest import Machines
from tests.engine.helpers import access
from tests.engine.helpers.stack import PROJECT, Stack
from tests.etcd.gateway import DENIALS, HEADERS

NOTHING = "---"
BY_NAME = {"admin": "www", "apiserver": "www", "calico": "-w-"}
BY_PASSWORD = {"patroni": "--w", "viewer": "-r-"}


def by_grpc(folder: Path, url: str, login: tuple[str, ...]) -> str:
    def can(*request: str) -> bool:
        done = access.etcdctl(folder, url, *[f"--user={':'.join(login)}"] * bool(login), *request)
        assert not done.returncode or any(text in done.stderr for text in (*DENIALS, "authentication failed"))
        return not done.returncode

    return "".join("w" if can("put", one, "x") else "r" if can("get", one) else "-" for one in access.PREFIXES)


def by_gateway(folder: Path, url: str, login: tuple[str, ...]) -> list[str]:
    arguments = json.dumps([url, [f"{folder}/client.crt", f"{folder}/client.key"], access.PREFIXES, login])
    argv = ["lab/run", "python", "-m", "tests.etcd.gateway"]
    done = subprocess.run(argv, cwd=PROJECT, input=arguments, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def assert_only_their_rights(
    stack: Stack, machines: Machines, clients: Iterable[str] = (*BY_NAME, *BY_PASSWORD)
) -> None:
    """A client without a password tries one. Each member's gateway has its own common name."""
    found, wanted = {}, {}
    urls = access.urls(machines)
    for client in clients:
        folder = access.files_of(stack, client)
        password = (folder / "password").read_text() if client in BY_PASSWORD else "guessed"
        for login in ((), (client, password)):
            with_login = BY_PASSWORD.get(client, NOTHING) if login else NOTHING
            found[client, bool(login), "gRPC"] = by_grpc(folder, urls["m2"], login)
            wanted[client, bool(login), "gRPC"] = with_login if login else BY_NAME.get(client, NOTHING)
            for name, url in urls.items():
                found[client, bool(login), name] = by_gateway(folder, url, login)
                wanted[client, bool(login), name] = [with_login] * len(HEADERS)
    assert found == wanted
