"""The volumes of a cluster's only member, after changes with virsh. An ordinary user follows what is printed."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.helpers.workstations import UP, Workstation
from tests.helpers.wrapping import one_line
from tests.vm.touched import POOL, REFRESH, STATUS, cluster_on_vms, follow_commands, run_on, wait_until_healthy

pytestmark = [pytest.mark.vm, pytest.mark.soak]
ETCDCTL = "etcdctl --dial-timeout 120s --command-timeout 120s"  # the VM is emulated
# The inspection reads the journal after the health check has passed. The first writes can reuse blocks of the volume.
WRITING_JOURNALCTL = """cat >/usr/local/bin/journalctl <<'END'\n#!/bin/sh
case "$*" in *--since=-1h*) rm "$0"; dd if=/dev/zero of=/var/tmp/written bs=1M count=300 oflag=direct ;; esac
exec /usr/bin/journalctl "$@"
END
chmod 755 /usr/local/bin/journalctl"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workstation]:
    with cluster_on_vms(tmp_path_factory.mktemp("volumes"), hypervisor=7, members=1, has_own_pool=True) as user:
        run_on(user, "m1", f"{ETCDCTL} put greeting hello")
        yield user


@pytest.fixture
def user(cluster: Workstation) -> Iterator[Workstation]:
    vm = cluster.hypervisor.virsh("list --uuid")
    yield cluster
    assert cluster.hypervisor.virsh("list --uuid") == vm
    assert "hello" in run_on(cluster, "m1", f"{ETCDCTL} get greeting")


def only_vm(user: Workstation) -> str:
    return user.hypervisor.virsh("list --all --name").strip()


def harmless_preview(user: Workstation) -> str:
    preview = one_line(user.succeed("pulumi preview"))
    assert re.findall(r"\d+ to (?:replace|delete)|without their data", preview) == []
    return preview


def test_deleted_base_volumes_are_named_and_uploaded_again(user: Workstation) -> None:
    deleted = user.hypervisor.run(f"ls -d {POOL}/*-production-local-* {POOL}/*-seed-*").split()
    assert len(deleted) == 4, "the image, the kernel, the initrd and the seed"
    user.hypervisor.virsh(*(f"vol-delete {path}" for path in deleted))
    assert "a VM cannot start without these deleted volumes" in user.succeed(UP)

    memory = user.config()["machine"]["memory"]
    with user.edited() as config:
        config["machine"]["memory"] = "1280MiB"
    refusal = user.fail(UP)
    assert [text for text in (*deleted, "pulumi refresh") if text not in refusal] == []
    with user.edited() as config:
        config["machine"]["memory"] = memory

    run_on(user, "m1", "sync")
    user.hypervisor.virsh(f"destroy {only_vm(user)}")
    status = user.run(STATUS).text
    assert [path for path in deleted if path not in status] == []
    assert re.search(r"(?s)pulumi refresh.*pulumi up.*virsh .* start ", status)
    user.succeed(REFRESH)
    harmless_preview(user)
    assert "deleted volumes" not in user.fail(UP).partition("error:")[2], "only the stopped VM remains"
    follow_commands(user, status)
    wait_until_healthy(user)
    user.succeed(UP)


def test_a_larger_data_disk_is_refused_with_steps_that_keep_the_data(user: Workstation) -> None:
    with user.edited() as config:
        config["machine"]["data_disk"] = "3GiB"
    assert "m1 is the only member" in user.fail("pulumi preview")
    refused = user.run(UP)
    assert refused.code != 0
    follow_commands(user, refused.text)
    assert "blockresize" not in user.fail(UP), "it could shrink a volume that is already larger"
    run_on(user, "m1", re.findall(r"resize2fs \S+", refused.text)[0])
    user.succeed(REFRESH)
    harmless_preview(user)
    user.succeed(UP)
    assert run_on(user, "m1", "df -BG --output=size /opt/etcd/data").split()[-1] == "3G"


def test_a_rebuild_is_refused_while_the_only_member_does_not_answer(user: Workstation) -> None:
    run_on(user, "m1", "systemctl stop etcd")
    with user.edited() as config:
        config["members"]["m1"]["rebuild"] = 1
    assert "m1 cannot leave" in one_line(user.fail(UP))
    user.hypervisor.virsh(f"suspend {only_vm(user)}")
    assert "m1 cannot leave" in one_line(user.fail(UP))
    user.hypervisor.virsh(f"resume {only_vm(user)}")
    with user.edited() as config:
        del config["members"]["m1"]["rebuild"]
    user.succeed(UP)


def test_disks_that_were_enlarged_by_hand_are_kept_after_a_refresh(user: Workstation) -> None:
    user.hypervisor.virsh(f"blockresize {only_vm(user)} vda 9GiB", f"blockresize {only_vm(user)} vdb 4GiB")
    user.succeed(REFRESH)
    assert "resize2fs /dev/vdb" in harmless_preview(user)
    user.succeed(UP)


def test_a_pool_that_fills_up_during_the_check_is_named_at_once(user: Workstation) -> None:
    run_on(user, "m1", f"{WRITING_JOURNALCTL}; sync")
    user.hypervisor.run("fallocate -l $(($(df -B1 --output=avail /srv | tail -1) - 32000000)) /srv/other")
    status = user.run(STATUS)
    user.hypervisor.run("rm /srv/other")
    text = one_line(status.text)
    assert status.code == 4
    assert "members healthy" not in text
    assert "m1: the host is unreachable: its VM is paused (I/O error)" in text
    assert "space in the storage pool default" in text
    follow_commands(user, status.text)
    wait_until_healthy(user)
    run_on(user, "m1", "rm /var/tmp/written")  # it exists only if the check has paused the VM
