"""The dev stack on real VMs, as `make up` creates it and `make down` destroys it."""

import os
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from etcd_cluster.components.artifacts.artifacts import file_sha256
from tests.engine.helpers.stack import start_program, wait_for_end
from tests.helpers.released import checkout
from tests.helpers.wrapping import one_line
from tests.vm.dev import (
    PROJECT,
    SECONDS,
    VIRSH,
    allowed_volumes,
    attempt,
    base_volume,
    configure,
    delete_vm,
    domains,
    etcdctl,
    exposed,
    health,
    keys_in_arguments,
    machines,
    make,
    member_ids,
    pulumi,
    resources,
    run_on,
    up,
    virsh,
    volumes,
)

WITHOUT_NEW_VALUES = ["sed", "--in-place", "/:allow:/d", ".lab/Pulumi.dev.yaml"]  # the first release refuses them
pytestmark = [pytest.mark.vm, pytest.mark.usefixtures("stack")]


@pytest.fixture(scope="module")
def first(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The VMs that the first release created before its run was killed."""
    if os.geteuid() != 0:
        if os.environ.get("CI"):
            pytest.fail("these tests need root")
        pytest.skip("these tests need root")
    for ready in (["make", "venv"], ["./lab/up"], ["./lab/run", "pulumi", "version"], WITHOUT_NEW_VALUES):
        subprocess.run(ready, cwd=PROJECT, check=True, stdout=subprocess.DEVNULL)
    released = checkout(tmp_path_factory.mktemp("released"))
    with subprocess.Popen(
        [PROJECT / "lab/stack", "up"],
        cwd=released,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        process_group=0,
    ) as killed:
        until_two_domains_run(killed)
        os.killpg(killed.pid, 9)
    (PROJECT / "Pulumi.dev.yaml").touch()  # so the lab copies it again
    return machines()


@pytest.fixture(scope="module")
def stack(first: dict[str, str]) -> Iterator[set[str]]:  # noqa: ARG001
    """Finishes the dev stack with `make up`. Returns the programs that had a private key in their arguments."""
    shown: set[str] = set()
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(make, "up")
        while not running.done():
            shown |= keys_in_arguments()
            time.sleep(1)
    done = running.result()
    assert done.returncode == 0, f"{done.stdout[-8000:]}\n{done.stderr[-4000:]}"
    etcdctl("put kept always")
    yield shown
    assert make("down").returncode == 0


@pytest.fixture(scope="module")
def copied_image() -> Iterator[Path]:
    """A copy of the VM image at another path. It is deleted after the tests."""
    image, copy = PROJECT / ".cache/image/debian-12.qcow2", PROJECT / ".cache/image/copy.qcow2"
    copy.unlink(missing_ok=True)
    copy.hardlink_to(image)
    yield copy
    copy.unlink()


def until_two_domains_run(process: subprocess.Popen[bytes]) -> None:
    """Waits until two VMs run. A kill is most dangerous now: the second VM may not be in the state of the stack yet."""
    end = time.monotonic() + SECONDS
    while process.poll() is None and time.monotonic() < end:
        listed = subprocess.run([*VIRSH, "list", "--name"], cwd=PROJECT, capture_output=True, text=True)
        if listed.returncode == 0 and len(listed.stdout.split()) > 1:
            return
        time.sleep(0.2)
    pytest.fail(f"make up ended with {process.poll()} before there were two VMs")


def is_complete() -> bool:
    """Whether all three members are healthy and still have the key that was written at the beginning."""
    return health() == [True, True, True] and etcdctl("get kept --print-value-only").strip() == "always"


def test_the_next_make_up_finishes_a_killed_one() -> None:
    assert health() == [True, True, True]


def test_make_up_has_written_a_key() -> None:
    assert etcdctl("get greeting --print-value-only").strip() == "hello"


def test_a_killed_run_leaves_no_duplicate_vm() -> None:
    assert sorted(name.split("-")[-2] for name in domains()) == ["m1", "m2", "m3"]


def test_a_vm_of_the_first_release_is_kept_and_up_explains_its_old_seed(first: dict[str, str]) -> None:
    assert [name for name in first if machines().get(name) == first[name]]
    output = pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    advice = "Until these VMs are rebuilt, run in the project directory: pulumi refresh --target"
    assert f"a seed from an earlier release. {advice}" in one_line(output)
    pulumi("preview", "--expect-no-changes")


def test_other_accounts_of_the_hypervisor_cannot_read_disks_or_open_consoles() -> None:
    assert exposed() == []
    volumes("m1", "-exec", "chmod", "644", "{}", "+")
    assert exposed()
    up()
    assert exposed() == []
    assert "listen type='socket'" in virsh("dumpxml", next(name for name in domains() if "-m3-" in name))


def assert_apparmor_allows_the_volumes_of(member: str) -> None:
    image = (base_volume(f".cache/image/{file}") for file in ("debian-12.qcow2", "vmlinuz", "initrd.img"))
    own = {f"{member}-root": "rwk", f"{member}-data": "rwk", f"{member}-seed": "rk"}
    assert allowed_volumes(member) == own | dict(zip(image, ("rk", "r", "r"), strict=True))


def test_apparmor_would_allow_a_new_vm_its_own_volumes_and_the_image() -> None:
    assert_apparmor_allows_the_volumes_of("m3")


def test_no_private_key_is_in_the_state_or_on_a_command_line(stack: set[str]) -> None:
    assert "PRIVATE KEY" not in pulumi("stack", "export")
    assert not stack


def test_make_up_changes_no_tracked_configuration() -> None:
    changed = subprocess.run(["git", "status", "--porcelain", "Pulumi*.yaml"], cwd=PROJECT, capture_output=True).stdout
    assert not changed


def replace_a_deleted_vm_and_protect_the_data() -> None:
    before, ids = machines(), member_ids()
    delete_vm("m2")
    configure(machine__protect_data="true")
    done = make("up")
    assert done.returncode == 0, f"{done.stdout[-8000:]}\n{done.stderr[-4000:]}"
    after = machines()
    assert {name for name in before if before[name] != after[name]} == {"m2"}
    assert {name for name in ids if ids[name] != member_ids()[name]} == {"m2"}
    assert is_complete()


def refuse_to_destroy_protected_data() -> None:
    before = resources()
    refused = attempt("destroy", "--yes", "--skip-preview")
    assert refused.returncode != 0
    assert "dev-machine.protect_data" in refused.stdout + refused.stderr
    assert resources() == before


def mount_an_unmounted_data_volume_and_keep_the_member() -> None:
    ids = member_ids()
    run_on("m1", "sudo systemctl stop etcd && sudo umount /opt/etcd/data")
    done = wait_for_end(start_program("converge", "--stack", "dev"), SECONDS)
    assert done.returncode == 0, done.stderr
    assert member_ids() == ids
    assert is_complete()


def resize_vms_and_keep_their_members(copied_image: Path, first: dict[str, str]) -> None:
    """The new path of the VM image alone replaces no VM. Those of the first release are resized, to get a new seed."""
    before, ids = machines(), member_ids()
    resized = {name for name in first if first[name] == before[name]}
    assert resized
    configure(image__source=str(copied_image), image__sha256=file_sha256(copied_image))
    configure(**{f"members__{name}__memory": "900MiB" for name in resized}, machine__protect_data="false")
    up()
    after = machines()
    assert {name for name in before if before[name] != after[name]} == resized
    assert member_ids() == ids
    for member in resized:
        assert_apparmor_allows_the_volumes_of(member)
    assert is_complete()


def refresh_without_a_change() -> None:
    pulumi("refresh", "--yes", "--skip-preview")
    assert "earlier release" not in pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    pulumi("preview", "--refresh", "--expect-no-changes")


@pytest.mark.soak
def test_the_cluster_keeps_its_data_while_a_vm_is_replaced() -> None:
    replace_a_deleted_vm_and_protect_the_data()
    refuse_to_destroy_protected_data()
    mount_an_unmounted_data_volume_and_keep_the_member()


@pytest.mark.soak
def test_the_cluster_keeps_its_members_while_its_vms_are_resized(copied_image: Path, first: dict[str, str]) -> None:
    resize_vms_and_keep_their_members(copied_image, first)
    refresh_without_a_change()


def test_make_down_removes_the_whole_lab() -> None:
    assert make("down").returncode == 0
    assert str(PROJECT / ".lab") not in Path("/proc/mounts").read_text()
    assert not (PROJECT / ".lab").exists()
    assert not (PROJECT / ".clients" / "dev").exists()
    argv = ["pgrep", "--full", "--list-full", f"{PROJECT}/.lab"]
    assert not subprocess.run(argv, capture_output=True).stdout
