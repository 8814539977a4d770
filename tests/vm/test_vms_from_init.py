"""From a hypervisor to a cluster with `init` and `pulumi up`, as an ordinary user with the installed package."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, lab, start_lab
from tests.engine.helpers.workstations import DESTROY, LOCAL, UP, Workstation, installed, logged_in, started
from tests.helpers import mirror
from tests.vm.dev import PROJECT

pytestmark = [pytest.mark.vm, pytest.mark.soak]


@pytest.fixture
def user(tmp_path: Path) -> Iterator[Workstation]:
    start_lab()
    lab("cloud/mirror")
    release, _ = mirror.pack_etcd(tmp_path, PROJECT / ".cache/release" / VERSION)
    with installed() as installation, started(6) as hypervisor, logged_in(hypervisor, installation) as workstation:
        workstation.publish(PROJECT / ".cache/cloud-image/debian-12-cloud.qcow2", release)
        workstation.seconds = 2400
        yield workstation


def destroy(user: Workstation) -> None:
    user.succeed("pulumi config set --path etcd-cluster:machine.protect_data false")
    user.succeed(f"{UP} && {DESTROY}")


def test_the_two_commands_end_with_three_healthy_members_and_destroy_leaves_nothing(user: Workstation) -> None:
    user.succeed(f"etcd-cluster init {LOCAL}")
    user.succeed("pulumi up --yes")
    assert "3 of 3 members healthy" in user.succeed("etcd-cluster status --stack production")
    assert user.succeed("etcd-cluster etcdctl put greeting hello --command-timeout=60s --stack production") == "OK\n"
    assert len(user.hypervisor.reservations()) == 3
    assert "reserves" not in user.succeed("pulumi preview --expect-no-changes")
    destroy(user)
    assert user.hypervisor.belongings() == []


def test_a_vm_behind_a_remote_nat_is_reached_through_its_hypervisor_or_a_proxy_command(user: Workstation) -> None:
    with started(7) as remote:
        user.trust(remote)
        user.succeed(f"etcd-cluster init {remote.uri} --members 1")
        user.succeed("pulumi up --yes")
        assert "1 of 1 members healthy" in user.succeed("etcd-cluster status --stack production")
        vms = remote.virsh("list --uuid")
        command = json.dumps(f"ssh -W %h:%p root@{remote.address}")
        user.succeed("pulumi config rm --path etcd-cluster:hypervisors.hv1.jump")
        user.succeed(f"pulumi config set --path etcd-cluster:hypervisors.hv1.proxy_command {command} && {UP}")
        assert "1 of 1 members healthy" in user.succeed("etcd-cluster status --stack production")
        assert remote.virsh("list --uuid") == vms
        destroy(user)
        assert remote.belongings() == []
