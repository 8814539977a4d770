"""Three VMs after snapshots and after a reboot of their hypervisor. An ordinary user follows what is printed."""

import json
import re
import shutil
import time
from collections.abc import Iterator

import pytest
import yaml

from tests import mirror
from tests.engine.conftest import VERSION, lab, start_lab
from tests.engine.workstations import DESTROY, LOCAL, UP, Workstation, installed, logged_in, started
from tests.engine.writes import writing_to
from tests.vm.dev import PROJECT

pytestmark = [pytest.mark.vm, pytest.mark.soak]
STATUS = "etcd-cluster status --stack production"
SECONDS = 2400


@pytest.fixture(scope="module")
def user(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workstation]:
    start_lab()
    lab("image")
    release, _ = mirror.pack_etcd(tmp_path_factory.mktemp("touched"), PROJECT / ".cache/release" / VERSION)
    with installed() as installation, started(9) as hypervisor, logged_in(hypervisor, installation) as user:
        user.seconds = SECONDS
        user.publish(PROJECT / ".cache/image/debian-12.qcow2", release)
        user.succeed(f"etcd-cluster init {LOCAL}")
        use_kernel_of_the_lab(user)
        user.succeed(UP)
        yield user


def use_kernel_of_the_lab(user: Workstation) -> None:
    dev = yaml.safe_load((PROJECT / "Pulumi.dev.yaml").read_text())["config"]
    shutil.copytree(PROJECT / ".cache/image", user.folder / ".cache/image", ignore=shutil.ignore_patterns("root-*"))
    with user.edited() as config:
        config |= {key: dev[f"etcd-cluster:{key}"] for key in ("image", "machine", "settings", "allow")}
        config["limits"] |= {"connect": "180s", "observe": "300s"}  # emulated VMs that also serve a writer


def follow_commands(user: Workstation, output: str) -> None:
    for command in dict.fromkeys(re.findall(r"^ +(virsh .*)$", output, re.MULTILINE)):
        user.succeed(command)


def test_a_new_size_is_refused_after_snapshots_and_keeps_every_write_after_the_printed_commands(user) -> None:
    hypervisor = user.hypervisor
    members = json.loads(user.succeed("pulumi stack output members --json"))
    urls = {name: member["client_url"] for name, member in members.items()}
    with writing_to(urls, user.folder / ".clients/production/admin", seconds=SECONDS, rate=1, enter=hypervisor.enter):
        before = hypervisor.virsh("list --uuid").split()
        hypervisor.virsh(*(f"snapshot-create-as {vm} before --disk-only --atomic" for vm in before))
        with user.edited() as config:
            config["machine"]["memory"] = "1280MiB"
        refused = user.run(UP)
        assert refused.code != 0
        assert refused.text.partition("\nDiagnostics:")[2].count("has an external snapshot") == 3
        assert hypervisor.virsh("list --uuid").split() == before
        follow_commands(user, refused.text)
        user.succeed(UP)
        assert not set(hypervisor.virsh("list --uuid").split()) & set(before)
    assert "3 of 3 members healthy" in user.run(STATUS).text
    assert [name for name in hypervisor.belongings() if name.endswith(".before")] == []


def test_the_printed_commands_bring_back_all_vms_their_network_and_their_pool(user: Workstation) -> None:
    hypervisor = user.hypervisor
    hypervisor.virsh(*(f"destroy {vm}" for vm in hypervisor.virsh("list --uuid").split()))
    hypervisor.virsh("net-destroy default", "pool-destroy default")
    outputs = [user.run(command).text for command in (STATUS, "pulumi preview", UP)]
    for text in (" ".join(output.split()) for output in outputs):
        for cause in ("its VM is shut off", "the storage pool default is not active", "network default is not active"):
            assert cause in text
        assert "etcd-cluster restore" not in text
    assert hypervisor.virsh("list --uuid").split() == []
    follow_commands(user, outputs[0])
    deadline = time.monotonic() + 900
    while "3 of 3 members healthy" not in user.run(STATUS).text:
        assert time.monotonic() < deadline
        time.sleep(10)
    user.succeed(UP)


def test_destroy_lists_the_overlays_that_it_leaves_behind(user: Workstation) -> None:
    hypervisor = user.hypervisor
    hypervisor.virsh(f"snapshot-create-as {hypervisor.virsh('list --uuid').split()[0]} last --disk-only --atomic")
    output = user.succeed(DESTROY)
    left = hypervisor.belongings()
    assert len(left) == 2
    assert [name for name in left if name not in output] == []
