"""Clients with their own prefixes, and what each of them can do."""

import base64
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from tests.engine.conftest import VERSION, Machines
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import PROJECT, Stack
from tests.engine.helpers.writes import Writer, writing_to

NAMES = ("m1", "m2", "m3")
BACKUP = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
CLIENTS: dict[str, Any] = {
    "apiserver": {"access": "all"},
    "calico": {"access": {"write": ["/calico/"]}},
    "patroni": {"access": {"write": ["/service/"]}, "gateway": True},
}
PREFIXES = ("/registry/", "/calico/", "/service/")
RIGHTS = {"apiserver": "www", "calico": "-w-", "patroni": "--w"}  # for each of PREFIXES: write, read or nothing
WITHOUT_LIMITS = dict.fromkeys(CLIENTS, "www")
USERS = ["admin", "apiserver", "calico", "patroni", "root"]


def files_of(stack: Stack, client: str) -> Path:
    return PROJECT / ".clients" / stack.name / client


def urls(machines: Machines) -> dict[str, str]:
    return {machine["name"]: f"https://{machine['address']}:2379" for machine in machines.machines}


def etcdctl(folder: Path, url: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Asks one member with the files in this folder."""
    program = PROJECT / ".cache/release" / VERSION / "etcdctl"
    files = ("--cacert=ca.crt", "--cert=client.crt", "--key=client.key")
    argv = [PROJECT / "lab/run", program, *files, f"--endpoints={url}", "--command-timeout=20s", *arguments]
    return subprocess.run(argv, cwd=folder, capture_output=True, text=True)


def _post(folder: Path, url: str, body: dict[str, str], token: str = "") -> dict[str, Any]:
    curl = ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "30", "--data", "@-"]
    curl += ["--cert", "client.crt", "--key", "client.key", "-H", f"Authorization: {token}"]
    # OpenSSL rejects a certificate with the subject of its authority, which an adopted member can have.
    argv = [PROJECT / "lab/run", *curl, "--insecure", url]
    done = subprocess.run(argv, cwd=folder, input=json.dumps(body), capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def _is_allowed(error: str) -> bool:
    assert not error or "permission denied" in error, error
    return not error


def rights_of(folder: Path, url: str) -> str:
    """What the client with these files can do with each of PREFIXES. With a password, it uses the gateway."""
    if not (folder / "password").exists():

        def can(verb: str, key: str) -> bool:
            return _is_allowed(etcdctl(folder, url, verb, key, *["x"] * (verb == "put")).stderr)

    else:
        login = {"name": folder.name, "password": (folder / "password").read_text()}
        answer = _post(folder, f"{url}/v3/auth/authenticate", login)
        assert "token" in answer or "authentication is not enabled" in answer["message"], answer

        def can(verb: str, key: str) -> bool:
            request = f"{url}/v3/kv/{'put' if verb == 'put' else 'range'}"
            body = {"key": base64.b64encode(key.encode()).decode()}
            return _is_allowed(_post(folder, request, body, answer.get("token", "")).get("message", ""))

    return "".join("w" if can("put", f"{one}a") else "r" if can("get", f"{one}a") else "-" for one in PREFIXES)


def rights(stack: Stack, machines: Machines, member: str = "m2") -> dict[str, str]:
    folders = [files_of(stack, client) for client in CLIENTS]
    with ThreadPoolExecutor() as pool:
        return dict(zip(CLIENTS, pool.map(rights_of, folders, [urls(machines)[member]] * len(folders)), strict=True))


def users(machines: Machines, member: str = "m1") -> list[str]:
    return machines.run(member, "etcdctl user list").split()


def writing_as_api_server(stack: Stack, machines: Machines) -> AbstractContextManager[Writer]:
    return writing_to(urls(machines), files_of(stack, "apiserver"))


def turn_on_change_and_turn_off(stack: Stack, machines: Machines) -> None:
    """Begins and ends with CLIENTS and without authentication."""
    stack.configure({"authentication": True})
    preview = stack.pulumi("preview")
    assert "then give calico the permission to read and write /calico/" in preview
    assert "then restart m1 (to close open watches)" in preview
    with writing_as_api_server(stack, machines):
        printed = stack.up()
    assert rights(stack, machines) == RIGHTS

    running = processes(machines, *NAMES)  # no client loses a permission to read from here on
    with writing_as_api_server(stack, machines) as writer:
        changed = {"calico": {"access": {"read": ["/calico/"], "write": ["/service/"]}}}
        stack.configure({"clients": CLIENTS | changed})
        printed += stack.up()
        assert "revoke from calico the permission to write /calico/" in printed
        assert "the prefix /service/ of calico overlaps" in printed
        assert rights(stack, machines) == RIGHTS | {"calico": "-rw"}

        stack.configure({"clients": CLIENTS, "authentication": False})
        printed += stack.up()
        assert rights(stack, machines) == WITHOUT_LIMITS
        report = writer.finish()
    assert [client.failed + client.unknown for client in (report.everyone, *report.pinned.values())] == [0] * 4
    assert processes(machines, *NAMES) == running
    password = (files_of(stack, "patroni") / "password").read_text()
    assert password not in printed + stack.pulumi("stack", "export") + machines.run("m1", "journalctl --no-pager")
    assert stack.output("clients")["patroni"]["password"] == password
