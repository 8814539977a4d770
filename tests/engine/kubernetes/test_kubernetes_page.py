"""docs/kubernetes.md, word for word, with one real node. Only addresses, host key and version are those of the lab."""

import os
import re
import shlex
import stat
import subprocess
from base64 import b64decode
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from textwrap import dedent

import pytest
import yaml

from tests.engine.conftest import Machines, made
from tests.engine.helpers import nodes
from tests.engine.helpers.keys_page import restore_shop, stopped_controllers
from tests.engine.helpers.members import ETCDCTL, named, processes, set_members, voters
from tests.engine.helpers.shop import Shop
from tests.engine.helpers.stack import PROJECT, SECONDS, Stack

NODE = "m5"
LATER_MEMBERS = ("m2", "m3", "m4")
CHANGED_BY_THE_KERNEL = {"ns_last_pid", "perf_event_max_sample_rate", "tainted", "tcp_fastopen_key"}


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("kubepage", 5) as those:
        yield those


def kernel_settings() -> dict[str, bytes]:
    """The sysctls that can be set, of the machine that runs the lab."""
    settings = {}
    for file in Path("/proc/sys").rglob("*"):
        with suppress(OSError):  # some cannot be read
            if file.stat().st_mode & stat.S_IWUSR and file.name not in CHANGED_BY_THE_KERNEL:
                settings[str(file)] = file.read_bytes()
    return settings


def assert_kernel_is_unchanged(machines: Machines, before: dict[str, bytes]) -> None:
    after = kernel_settings()
    assert "/proc/sys/vm/overcommit_memory" in before
    assert {name: after[name] for name in before} == before
    # The comparison misses a value that an earlier node has set.
    for place in ("/proc/sys/kernel", "/proc/sys/vm", "/sys/kernel"):
        assert machines.run(NODE, f"findmnt --output OPTIONS --target {place}").split()[-1].startswith("ro,")


def steps_of_page(machines: Machines) -> list[str]:
    page = (PROJECT / "docs/kubernetes.md").read_text()
    section = page.partition("## From an empty cluster to kubeadm init\n")[2].partition("\n## ")[0]
    login = nodes.logins(machines, NODE)[NODE]
    own_values = {
        r" +cp2: .*\n": "",
        r"10\.20\.0\.5|kubernetes\.example\.org": login["address"],
        "<host key of cp1>": login["host_key"],
        r"v1\.\d+\.\d+": f"v{nodes.VERSION}",
    }
    for pattern, value in own_values.items():
        section = re.sub(pattern, value, section)
    return re.split(r"^\d\. ", section, flags=re.MULTILINE)[1:]


def block(step: str) -> str:
    [text] = re.findall(r"```\w*\n(.*?) *```", step, re.DOTALL)
    return dedent(text)


def quoted(step: str) -> list[str]:
    return re.findall(r"`([^`\n]+)`", step)


def type_in(stack: Stack, commands: str, folder: Path = PROJECT) -> str:
    """Runs commands at the terminal of the administrator, who answers yes."""
    keyboard, terminal = os.openpty()
    done = subprocess.run(
        [PROJECT / "lab/run", "bash", "-ec", commands],
        cwd=folder,
        env=stack.environment() | {"PULUMI_SKIP_CONFIRMATIONS": "true"},
        stdin=terminal,
        capture_output=True,
        text=True,
        timeout=SECONDS,
    )
    os.close(keyboard)
    os.close(terminal)
    assert done.returncode == 0, commands + done.stdout + done.stderr
    return done.stdout


def lines_without_dates(text: str) -> set[str]:
    return set(re.sub(r"\d{4}-\d\d-\d\d", "DATE", text).splitlines())


def follow_page(machines: Machines, stack: Stack) -> None:
    name_nodes, up, write_configuration, init, status = steps_of_page(machines)
    stack.configure({key.partition(":")[2]: value for key, value in yaml.safe_load(block(name_nodes)).items()})

    command, *files, directory = quoted(up)
    type_in(stack, command)
    assert sorted(machines.run(NODE, f"find {directory} -type f -printf '%P '").split()) == sorted(files)

    type_in(stack, block(write_configuration), stack.file.parent)
    copied = stack.file.with_name(quoted(init)[0])
    machines.run(NODE, f"printf %s {shlex.quote(copied.read_text())} >{copied.name}")
    assert "--control-plane --certificate-key" in nodes.run(machines, NODE, block(init))

    assert lines_without_dates(block(status)) <= lines_without_dates(type_in(stack, quoted(status)[0]))


def secrets(machines: Machines) -> dict[str, bytes]:
    items = yaml.safe_load(nodes.kubectl(machines, NODE, "get secrets -o yaml"))["items"]
    return {item["metadata"]["name"]: b64decode(item["data"]["word"]) for item in items}


def assert_kubernetes_uses_later_members(machines: Machines, configuration: dict) -> None:
    """`configuration` is what kubeadm has written into its ConfigMap."""
    etcd = {"external": configuration["etcd"]["external"] | {"endpoints": nodes.endpoints(machines, *LATER_MEMBERS)}}
    assert voters(machines, "m2") == list(LATER_MEMBERS)
    assert nodes.etcd_of_manifest(machines, NODE) == etcd
    assert nodes.cluster_configuration(machines, NODE) == configuration | {"etcd": etcd}
    assert secrets(machines) == {"early": b"kept"}


def assert_copy_of_manifest_is_named_before_the_first_stop(machines: Machines, stack: Stack, *restore: str) -> None:
    copy = f"{nodes.API_SERVER}.bak"
    # A running kubelet may restart the API server because of the copy.
    machines.run(NODE, f"systemctl kill --signal STOP kubelet && cp {nodes.API_SERVER} {copy}")
    before = processes(machines, *LATER_MEMBERS), nodes.process(machines, NODE)
    refused = stack.attempt_operation(*restore)
    assert (refused.returncode, copy in refused.stderr) == (3, True), refused.stderr
    assert (processes(machines, *LATER_MEMBERS), nodes.process(machines, NODE)) == before
    machines.run(NODE, f"cmp {nodes.API_SERVER} {copy} && mv {copy} /root && systemctl kill --signal CONT kubelet")


def assert_deleted_namespace_comes_back_whole(machines: Machines, stack: Stack) -> None:
    """The steps of docs/keys.md. This cluster has no backup store, so the source is a file."""
    shop = Shop(machines, NODE)
    before = shop.create()
    machines.run("m2", f"{ETCDCTL} snapshot save /srv/shared/with-shop.db")
    shop.delete()
    with stopped_controllers(shop):
        printed = restore_shop(stack, f"./.lab/machines/{machines.name}/shared/with-shop.db")
    assert "skip one:\n  /registry/cronjobs/shop/report\n  /registry/jobs/shop/waiting\nPause" in printed, printed
    assert shop.contents_a_minute_later() == before


def create_a_secret_and_replace_a_member(machines: Machines, stack: Stack) -> dict:
    """Return what kubeadm has written into its ConfigMap."""
    nodes.install(machines, NODE)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.up()
    follow_page(machines, stack)
    nodes.kubectl(machines, NODE, f"wait --for condition=Ready --timeout 100s node/{NODE}")
    configuration = nodes.cluster_configuration(machines, NODE)
    assert configuration["etcd"]["external"]["endpoints"] == nodes.endpoints(machines, "m1", "m2", "m3")
    nodes.kubectl(machines, NODE, "create secret generic early --from-literal word=kept")
    machines.run("m2", f"{ETCDCTL} snapshot save /srv/shared/with-m1.db")

    set_members(stack, machines, named(*LATER_MEMBERS))
    stack.up()
    assert_kubernetes_uses_later_members(machines, configuration)
    return configuration


def test_the_page_leads_to_a_secret_that_outlives_a_replaced_member(machines: Machines, stack: Stack) -> None:
    kernel = kernel_settings()
    create_a_secret_and_replace_a_member(machines, stack)
    assert_kernel_is_unchanged(machines, kernel)


@pytest.mark.soak
def test_a_restore_brings_a_secret_back_and_restore_keys_a_namespace(machines: Machines, stack: Stack) -> None:
    kernel = kernel_settings()
    configuration = create_a_secret_and_replace_a_member(machines, stack)
    nodes.kubectl(machines, NODE, "delete secret early")
    nodes.kubectl(machines, NODE, "create secret generic late --from-literal word=lost")
    restore = ("restore", "--yes", "--from", f"./.lab/machines/{machines.name}/shared/with-m1.db")
    assert_copy_of_manifest_is_named_before_the_first_stop(machines, stack, *restore)
    assert "These API servers are ready again: apiserver on cp1." in stack.operation(*restore).stdout
    assert_kubernetes_uses_later_members(machines, configuration)
    assert "kubeadm-config: current" in stack.operation("status").stdout
    assert_kernel_is_unchanged(machines, kernel)
    assert_deleted_namespace_comes_back_whole(machines, stack)
