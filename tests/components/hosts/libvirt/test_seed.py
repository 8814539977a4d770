"""The seed, which a VM reads at its first boot."""

import asyncio
import subprocess
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.hosts.libvirt import cloud_init, seed
from etcd_cluster.hypervisors.virsh import HypervisorError
from tests.components.stacks import PREVIOUS, VIRTUAL, virtual
from tests.helpers.program import Program, run, run_release
from tests.helpers.released import V0_4_0, checkout

CLOUD_INIT_DISK = "libvirt:index/cloudInitDisk:CloudInitDisk"


async def written(folder):
    """Runs the hook before the upload of a seed. Returns the hook after it."""
    texts = {"meta_data": "instance-id: a\n", "network_config": "version: 2\n"}
    made = seed.SeedDocuments(
        digest=pulumi.Output.from_input("1"), user_data=pulumi.Output.secret("the key\n"), **texts
    )
    bound = seed._hooks(folder / "seed.iso", made)
    await bound.before_create[0](None)
    return bound.after_create[0]


def test_a_new_vm_reads_an_ordinary_volume(on_vms) -> None:
    volume, domain = on_vms["c-m1-seed"], on_vms["c-m1-domain"]
    assert volume.type == "libvirt:index/volume:Volume"
    assert domain.inputs["cloudinit"] == "c-m1-seed-id;seed"
    assert domain.inputs["graphics"]["listenType"] == "socket"
    assert not [one for one in on_vms.values() if one.type == CLOUD_INIT_DISK]


@pytest.mark.slow
def test_a_vm_of_the_first_release_keeps_its_seed() -> None:
    program = run(VIRTUAL | {"members": virtual("m1")}, PREVIOUS)
    assert program["c-m1-seed"].type == CLOUD_INIT_DISK
    assert "c-login-key" not in program


@pytest.mark.slow
def test_only_a_new_member_gets_keys_for_fips_and_a_name_for_its_interface() -> None:
    ecdsa = {"public_key_openssh": "ecdsa-sha2-nistp256 AAAA", "private_key_openssh": "for FIPS"}
    # With PREVIOUS, the documents of every VM are inputs.
    program = run(VIRTUAL | {"members": virtual("m1", "m2", "m4")}, PREVIOUS | {"c-login-key": ecdsa})
    assert [program[f"c-{name}-host-key"].inputs["algorithm"] for name in ("m1", "m4")] == ["ED25519", "ECDSA"]
    for resource, text in [
        ("seed", " eth0:"),
        ("seed", "ecdsa_private"),
        ("seed", "ecdsa-sha2-nistp256 AAAA"),
        ("lifecycle-guard", "for FIPS"),
    ]:
        assert [text in str(program[f"c-{name}-{resource}"].inputs) for name in ("m1", "m4")] == [False, True]


def test_a_new_vm_gets_its_address_without_a_rename() -> None:
    interface = cloud_init.Interface(mac="52:54:00:77:00:11", address="192.0.2.11/24", gateway=None, nameservers=())
    assert "set-name" not in cloud_init.network_config(interface)


def state_of(program: Program) -> dict:
    """The VMs of this program as recorded resources. The ID of a volume has the end of its name."""
    resources = {f"urn::{name}": {"type": one.type, "outputs": one.inputs} for name, one in program.items()}
    machines = {urn: one for urn, one in resources.items() if one["type"].startswith("libvirt:")}
    return {"pulumi:pulumi:readStackResourceOutputs": {"outputs": machines}}


def seeds(program: Program) -> list[tuple[str, str]]:
    """What replaces m1 and m2 if it changes."""
    inputs = {name: one.inputs for name, one in program.items()}
    return [(inputs[f"c-{name}-seed"]["name"], inputs[f"c-{name}-domain"]["description"]) for name in ("m1", "m2")]


@pytest.mark.slow
def test_a_vm_of_the_fourth_release_keeps_its_seed_until_it_gets_a_new_root_disk(tmp_path: Path) -> None:
    config = VIRTUAL | {"members": virtual("m1", "m2", "m3")}
    fourth = run_release(checkout(tmp_path, V0_4_0), config)
    previous, new = seeds(fourth), seeds(run(config))
    assert set(previous).isdisjoint(new)
    assert seeds(run(config, state_of(fourth))) == previous

    new_image = config | {"image": VIRTUAL["image"] | {"sha256": "ef" * 32}}
    assert seeds(run(new_image, state_of(fourth))) == new
    config["members"]["m2"]["rebuild"] = 1
    rebuilt = run(config, state_of(fourth))
    assert seeds(rebuilt) == [previous[0], new[1]]
    assert seeds(run(config, state_of(rebuilt))) == seeds(rebuilt)


def test_the_image_of_a_seed_exists_only_during_the_upload_and_only_for_its_owner(tmp_path, monkeypatch) -> None:
    mkisofs = tmp_path / "mkisofs"
    mkisofs.write_text('#!/bin/bash\n[[ "$*" == *"-volid cidata"* ]] && cat "${@: -3}" >"$3"\n')
    mkisofs.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    remove = asyncio.run(written(tmp_path / "seeds/m1"))
    image = tmp_path / "seeds/m1/seed.iso"
    assert image.parent.stat().st_mode & 0o077 == 0
    assert image.read_text() == "instance-id: a\nversion: 2\nthe key\n"
    remove(None)
    assert not image.parent.exists()


@pytest.mark.needs("git")
def test_git_ignores_the_host_key_that_a_failed_upload_leaves_behind(tmp_path, monkeypatch) -> None:
    (tmp_path / "mkisofs").symlink_to("/bin/true")
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    project = tmp_path / "project"
    subprocess.run(["git", "init", "--quiet", project], check=True)
    asyncio.run(written(project / seed.FOLDER / "prod/m1"))
    assert subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard"], cwd=project) == b""


def test_without_mkisofs_the_error_has_the_name_of_its_package(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(HypervisorError, match=r"(?s)on this machine, run .*apt install genisoimage"):
        asyncio.run(written(tmp_path / "seeds"))


def test_the_warning_of_a_refresh_has_the_vms_and_a_safe_command(capsys) -> None:
    seed.warn_of_refresh(["", ""])
    assert capsys.readouterr().err == ""
    seed.warn_of_refresh(["m2", "", "m1"])
    output = capsys.readouterr().err
    assert "because m1, m2 have a seed from an earlier release" in output
    assert "pulumi refresh --target '**libvirt:index/domain**' --target '**libvirt:index/volume**'" in output


@pytest.mark.slow
def test_a_refused_destroy_keeps_the_seed_of_an_earlier_release_which_the_vm_needs_at_each_boot() -> None:
    program = run(VIRTUAL | {"members": virtual("m1", "m2", "m3")}, PREVIOUS)
    # The volume and the CloudInitDisk have the same name.
    assert program["c-client-files"].depends_on.count("c-m3-seed") == 2
