"""VMs from an image that is like Debian's cloud image: with a boot loader and all of cloud-init, without nftables."""

import json
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.vm.dev import (
    PROJECT,
    SECONDS,
    allowed_volumes,
    base_volume,
    configure,
    domain_of,
    etcdctl,
    health,
    machines,
    member_ids,
    pulumi,
    run_on,
    up,
    virsh,
)

pytestmark = [pytest.mark.vm, pytest.mark.soak, pytest.mark.usefixtures("mirror")]

IMAGE = ".cache/cloud-image/debian-12-cloud.qcow2"
CONFIGURATION = PROJECT / ".lab/Pulumi.cloud.yaml"
NAME_SERVER = "10.78.0.1"  # of lab/cloud/mirror
GIB = 1 << 30


def lab(*argv: str) -> None:
    done = subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True, timeout=SECONDS)
    assert done.returncode == 0, f"{argv}\n{done.stdout[-8000:]}\n{done.stderr[-4000:]}"


@pytest.fixture(scope="module")
def mirror() -> None:
    for script in ("./lab/up", "./lab/release", "./lab/cloud/mirror"):
        lab(script)


@pytest.fixture(autouse=True)
def stack(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """All commands are for the stack `cloud`, which does not exist before or after a test."""
    monkeypatch.setenv("STACK", "cloud")
    lab("./lab/stack", "destroy")
    yield
    lab("./lab/stack", "destroy")


def describe(size: int, nameservers: list[str], **more: Any) -> None:
    """Writes the configuration: that of the dev stack, with other members and the cloud image."""
    config = yaml.safe_load((PROJECT / "Pulumi.dev.yaml").read_text())["config"]
    accelerator = (PROJECT / ".lab/accelerator").read_text().strip()
    config["etcd-cluster:hypervisors"]["lab"] |= {"accelerator": accelerator, "nameservers": nameservers}
    # A rebuilt VM has this time for the rest of cloud-init and for apt, which are slow under emulation.
    config["etcd-cluster:limits"]["step"] = "900s"
    members = {
        f"c{n}": {"kind": "libvirt", "hypervisor": "lab", "address": f"10.77.0.{n + 14}", "mac": f"52:54:00:77:0c:0{n}"}
        for n in range(1, size + 1)
    }
    own = {"name": "cloud", "image": {"source": IMAGE}, "members": members, **more}
    config |= {f"etcd-cluster:{key}": value for key, value in own.items()}
    CONFIGURATION.write_text(yaml.safe_dump({"config": config}))


def has_firewall(member: str) -> bool:
    return "dport" in run_on(member, "sudo nft list table inet etcd")


def wait_for_a_read() -> None:
    end = time.monotonic() + SECONDS
    while etcdctl("get kept --print-value-only").strip() != "always":
        assert time.monotonic() < end, "the member does not answer"


def test_a_vm_without_a_mirror_prints_what_it_needs_and_becomes_a_member_with_it() -> None:
    describe(1, nameservers=[])
    failed = subprocess.run(["./lab/stack", "up"], cwd=PROJECT, capture_output=True, text=True, timeout=SECONDS)
    assert failed.returncode != 0
    assert "c1: apt could not install nftables: Failed to fetch http://mirror.test/" in failed.stdout
    assert "needs 'gateway' and 'nameservers'" in failed.stdout
    configure(**{"hypervisors__lab__nameservers[0]": NAME_SERVER})
    output = up()
    assert output.index("c1-lifecycle-shutdown deleted") < output.index("c1-domain deleting")
    assert health() == [True]
    etcdctl("put kept always")
    virsh("destroy", domain_of("c1"))
    virsh("start", domain_of("c1"))
    wait_for_a_read()
    assert has_firewall("c1")


def test_new_and_rebuilt_vms_install_nftables_and_become_a_healthy_cluster() -> None:
    describe(3, nameservers=[NAME_SERVER], time={"servers": [NAME_SERVER]})
    lab("./lab/stack", "up")
    assert health() == [True, True, True]
    assert all(map(has_firewall, ("c1", "c2", "c3")))
    assert json.loads(run_on("c1", "cat /run/cloud-init/result.json"))["v1"]["errors"] == []
    assert "BOOT_IMAGE=/boot/vmlinuz" in run_on("c1", "cat /proc/cmdline")
    assert int(run_on("c1", "df -B1 --output=size / | tail -1")) > 7 * GIB
    assert NAME_SERVER in run_on("c1", "chronyc -n sources")
    pulumi("preview", "--refresh", "--expect-no-changes")

    etcdctl("put kept always")
    before, ids = machines(), member_ids()
    configure(members__c3__rebuild="1")
    up()
    after = machines()
    assert {name for name in before if before[name] != after[name]} == {"c3"}
    assert member_ids()["c3"] != ids["c3"]
    assert health() == [True, True, True]
    assert etcdctl("get kept --print-value-only").strip() == "always"
    assert has_firewall("c3")
    base = base_volume(IMAGE, "cloud")
    assert allowed_volumes("c3") == {"c3-root-1": "rwk", "c3-data": "rwk", "c3-seed": "rk", base: "rk"}
