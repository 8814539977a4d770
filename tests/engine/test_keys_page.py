"""docs/keys.md with a real node of Kubernetes, and the rehearsal of docs/recovery.md. Production has authentication."""

import base64
import json
import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest

from tests.engine import nodes
from tests.engine.conftest import Machines, lab, made
from tests.engine.members import only, wait_until
from tests.engine.sftp_store import CREATE_USER, STORE
from tests.engine.stack import PROJECT, SECONDS, Stack

pytestmark = pytest.mark.soak

NODE = "m3"
OBJECTS = "--namespace shop get deployment/web secret/db service/web -o 'jsonpath={.items[*].metadata.uid}'"
ENCRYPTION = f"{nodes.PKI}/encryption.json"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Production, the rehearsal, the node and the store."""
    lab("restic")
    with made("keyspage", 4) as those:
        those.run(STORE, CREATE_USER)
        yield those


def stack_with_backups(name: str, member: str, machines: Machines, folder: Path, **keys: Any) -> Stack:
    store = machines.machines[-1]
    backup = {
        "store": f"sftp:keeper@{store['address']}:/home/keeper/etcd",
        "host_key": store["host_key"],
        "restic": {"archive": ".cache/restic/restic.deb"},
    }
    stack = Stack(name, folder, machines.config("production", backup=backup, **keys) | only(machines, member))
    stack.secret("ssh.private_key", machines.key)
    stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))
    return stack


@pytest.fixture(scope="module")
def production(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    clients = {"apiserver": {"kind": "kubeadm", "access": "all", "hosts": nodes.logins(machines, NODE)}}
    nodes.install(machines, NODE)
    folder = tmp_path_factory.mktemp("production")
    stack = stack_with_backups("keyspage", "m1", machines, folder, authentication=True, clients=clients)
    stack.up()
    write_encryption_keys(machines, "old")
    flags = {"extraArgs": [{"name": "encryption-provider-config", "value": ENCRYPTION}]}
    nodes.init(machines, NODE, stack.output("kubeadm_external_etcd"), apiServer=flags)
    yield stack
    stack.forget()


def write_encryption_keys(machines: Machines, name: str) -> None:
    keys = [{"name": name, "secret": base64.b64encode(os.urandom(32)).decode()}]
    text = json.dumps(
        {
            "apiVersion": "apiserver.config.k8s.io/v1",
            "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["secrets"], "providers": [{"aescbc": {"keys": keys}}]}],
        }
    )
    machines.run(NODE, f"printf %s {shlex.quote(text)} >{ENCRYPTION}")


def blocks(page: str, heading: str) -> list[str]:
    section = (PROJECT / "docs" / page).read_text().partition(f"# {heading}\n")[2].partition("\n#")[0]
    return [dedent(block) for block in re.findall(r"```sh\n(.*?) *```", section, re.DOTALL)]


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


def test_a_deleted_namespace_comes_back_but_no_secret_of_a_removed_key(production: Stack, machines: Machines) -> None:
    for arguments in (
        "create namespace shop",
        "--namespace shop create deployment web --image none --replicas 0",
        "--namespace shop create secret generic db --from-literal word=kept",
        "--namespace shop create service clusterip web --tcp 80",
    ):
        nodes.kubectl(machines, NODE, arguments)
    uids = nodes.kubectl(machines, NODE, OBJECTS)
    production.operation("backup")
    nodes.kubectl(machines, NODE, "delete namespace shop")
    commands, restart = blocks("keys.md", "Get deleted keys back")
    printed = type_in(production, commands, f"{production.name}\n")
    assert re.search(r"shop +secrets +1 ", printed), printed
    machines.run(NODE, restart)
    assert (nodes.kubectl(machines, NODE, OBJECTS), len(uids.split())) == (uids, 3)

    for arguments in ("delete namespace shop", "delete secrets --all --all-namespaces"):
        nodes.kubectl(machines, NODE, arguments)
    write_encryption_keys(machines, "new")
    previous = nodes.process(machines, NODE)
    machines.run(NODE, f"kill -KILL {previous}")
    wait_until("the API server restarts", lambda: nodes.process(machines, NODE) not in {"", previous})
    nodes.wait_until_ready(machines, NODE)
    nodes.kubectl(machines, NODE, "create secret generic later --from-literal word=new")
    arguments = ("restore-keys", "--namespace", "shop", "--yes")
    refused = production.attempt_operation(*arguments)
    assert (refused.returncode, "encrypted with aescbc:v1:old" in refused.stderr) == (3, True), refused.stderr
    assert "shop" not in nodes.kubectl(machines, NODE, "get namespaces")
    production.operation(*arguments, "--without", "/registry/secrets/")
    assert "later" in nodes.kubectl(machines, NODE, "get secrets --all-namespaces")
    assert "web" in nodes.kubectl(machines, NODE, "--namespace shop get deployments")


def test_the_rehearsal_works_as_written_and_says_where_it_is(
    production: Stack, machines: Machines, tmp_path: Path
) -> None:
    machines.run("m1", "etcdctl put /app/word kept")
    production.operation("backup")
    rehearsal = stack_with_backups("keysrehearsal", "m2", machines, tmp_path)
    settings, restore = blocks("recovery.md", "Rehearse a recovery")
    type_in(rehearsal, settings, production.output("backup_password"))
    printed = type_in(rehearsal, restore, f"{rehearsal.name}\n")
    assert f"Restore of production in the stack {rehearsal.name} from" in printed
    assert f"etcd stops on m2 ({nodes.address(machines, 'm2')})" in printed

    stored = machines.run(STORE, "find /home/keeper/etcd -type f | sort")
    machines.run("m2", "etcdctl del /app/word")
    rehearsal.operation("restore-keys", "/app/", "--yes")
    assert machines.run("m2", "etcdctl get /app/word --print-value-only") == "kept\n"
    assert machines.run(STORE, "find /home/keeper/etcd -type f | sort") == stored
    rehearsal.forget()
