"""Three VMs after snapshots and after a reboot of their hypervisor. An ordinary user follows what is printed."""

import json
import re
from collections.abc import Iterator

import pytest

from tests.engine.helpers.workstations import DESTROY, UP, Workstation
from tests.engine.helpers.writes import writing_to
from tests.helpers.wrapping import one_line
from tests.vm.touched import REFRESH, SECONDS, STATUS, cluster_on_vms, follow_commands, wait_until_healthy

pytestmark = [pytest.mark.vm, pytest.mark.soak]


@pytest.fixture(scope="module")
def user(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workstation]:
    with cluster_on_vms(tmp_path_factory.mktemp("touched"), hypervisor=9, members=3) as user:
        yield user


def test_enlarged_data_volumes_and_a_deleted_image_rebuild_no_member(user: Workstation) -> None:
    hypervisor = user.hypervisor
    before = hypervisor.virsh("list --uuid").split()
    hypervisor.virsh(f"blockresize {before[0]} vdb 4GiB")
    hypervisor.run("rm /var/lib/libvirt/images/*-production-local-*")
    hypervisor.virsh("pool-refresh default")
    user.succeed(REFRESH)
    previews = [user.succeed("pulumi preview")]
    user.succeed(UP)
    hypervisor.virsh(*(f"blockresize {vm} vdb 3GiB" for vm in before[1:]))
    with user.edited() as config:
        config["machine"]["data_disk"] = "3GiB"
    user.succeed(REFRESH)
    previews.append(user.succeed("pulumi preview"))
    user.succeed(UP)
    assert [preview.count("resize2fs /dev/vdb") for preview in previews] == [1, 3]
    assert re.findall(r"\d+ to (?:replace|delete)|without their data", one_line("".join(previews))) == []
    assert hypervisor.virsh("list --uuid").split() == before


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
    for text in (one_line(output) for output in outputs):
        for cause in ("its VM is shut off", "the storage pool default is not active", "network default is not active"):
            assert cause in text
        assert "etcd-cluster restore" not in text
    assert hypervisor.virsh("list --uuid").split() == []
    follow_commands(user, outputs[0])
    wait_until_healthy(user)
    user.succeed(UP)


def test_destroy_lists_the_overlays_that_it_leaves_behind(user: Workstation) -> None:
    hypervisor = user.hypervisor
    hypervisor.virsh(f"snapshot-create-as {hypervisor.virsh('list --uuid').split()[0]} last --disk-only --atomic")
    output = user.succeed(DESTROY)
    left = hypervisor.belongings()
    assert len(left) == 2
    assert [name for name in left if name not in output] == []
