"""docs/keys.md with a real node of Kubernetes, and the rehearsal of docs/recovery.md. Production has authentication."""

import base64
import json
import os
import re
import shlex
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from textwrap import indent
from typing import Any

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import nodes
from tests.engine.helpers.keys_page import START, STOP, blocks, restore_shop, stopped_controllers, type_in
from tests.engine.helpers.members import only, wait_until
from tests.engine.helpers.sftp_store import CREATE_USER, STORE
from tests.engine.helpers.shop import CHAIN, Contents, Shop
from tests.engine.helpers.stack import PROJECT, Stack

pytestmark = pytest.mark.soak

NODE = "m3"
RESTORE = ("restore-keys", "--namespace", "shop", "--yes")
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


def kill_a_run_between_its_writes(stack: Stack) -> None:
    """The undo file gets the keys of each transaction before it begins. One has at most 128."""
    with stack.start_operation(*RESTORE) as run:
        announced = next(line for line in run.stderr if "--undo" in line)
        file = PROJECT / re.findall(r"--undo (\S+)", announced)[0]
        while not (file.exists() and file.read_text().count("\n") > 129):
            assert run.poll() is None
            time.sleep(0.005)
        os.killpg(run.pid, signal.SIGKILL)


def assert_refused(stack: Stack, arguments: tuple[str, ...], *texts: str) -> None:
    refused = stack.attempt_operation(*arguments)
    assert refused.returncode == 3, refused.stdout + refused.stderr
    assert [text for text in texts if text not in refused.stderr] == [], refused.stderr


def assert_order_is_enough_without_chains_and_encryption(stack: Stack, shop: Shop, before: Contents) -> None:
    stack.operation(*RESTORE, "--without", "/registry/secrets/", "--without", "/registry/example.org/")
    uids = {name: uid for name, uid in before.uids.items() if not name.startswith(("Secret", *CHAIN))}
    assert shop.contents_a_minute_later() == Contents(uids, before.files)


def replace_encryption_key(machines: Machines) -> None:
    nodes.kubectl(machines, NODE, "delete secrets --all --all-namespaces")
    write_encryption_keys(machines, "new")
    previous = nodes.process(machines, NODE)
    machines.run(NODE, f"kill -KILL {previous}")
    wait_until("the API server restarts", lambda: nodes.process(machines, NODE) not in {"", previous})
    nodes.wait_until_ready(machines, NODE)
    nodes.kubectl(machines, NODE, "create secret generic later --from-literal word=new")


def test_a_namespace_comes_back_whole_five_times_and_after_a_kill_but_no_secret_of_a_removed_key(
    production: Stack, machines: Machines
) -> None:
    shop = Shop(machines, NODE)
    before = shop.create()
    production.operation("backup")
    shop.delete()
    assert_refused(production, RESTORE, indent(STOP, "  "), START)
    for _ in range(5):
        with stopped_controllers(shop):
            restore_shop(production)
        assert shop.contents_a_minute_later() == before
        shop.delete()

    with stopped_controllers(shop):
        kill_a_run_between_its_writes(production)
        assert 0 < len(shop.uids()) < len(before.uids)
        printed = restore_shop(production)
    undo = ("restore-keys", "--yes", "--undo", re.findall(r"--undo (\S+)", printed)[0])
    assert_refused(production, undo, "kubectl delete")
    assert shop.contents_a_minute_later() == before

    shop.delete()
    assert_order_is_enough_without_chains_and_encryption(production, shop, before)
    replace_encryption_key(machines)
    assert_refused(production, RESTORE, "encrypted with aescbc:v1:old")
    assert "later" in nodes.kubectl(machines, NODE, "get secrets --all-namespaces")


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


def test_a_deletion_that_is_noticed_late_leads_to_the_backup_before_it(production: Stack, machines: Machines) -> None:
    machines.run("m1", "etcdctl put /late/word kept")
    first = json.loads(machines.run("m1", "/opt/etcd/backup/bin/backup now"))["id"][:8]
    deleted_at = machines.run("m1", "sleep 1; date --utc +%FT%TZ; sleep 1; etcdctl del /late/word >/dev/null").strip()
    production.operation("backup")
    restore = ("restore-keys", "/late/", "--yes")
    assert_refused(production, restore, f"keys --from {first} /late/")
    assert_refused(production, (*restore, "--from", "2001-01-01"), "no backup from before 2001-01-01 00:00 UTC")
    production.operation(*restore, "--from", deleted_at)
    assert machines.run("m1", "etcdctl get /late/word --print-value-only") == "kept\n"
