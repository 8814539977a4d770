"""`init`, the preflight of hypervisors and failed first runs, with the real libvirtd and an ordinary user.

The image has only a boot sector. tests/vm/test_vms_from_init.py boots Linux.
"""

import json
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.components.artifacts.artifacts import file_sha256
from tests.engine.conftest import VERSION
from tests.engine.helpers.small_vms import LAST_WORDS, ONE_VM, make_small, write_image
from tests.engine.helpers.stack import PROJECT, SECONDS, Stack
from tests.engine.helpers.workstations import (
    DESTROY,
    LOCAL,
    UP,
    LabHypervisor,
    Workstation,
    installed,
    logged_in,
    started,
)
from tests.helpers import mirror
from tests.helpers.blocks import printed_blocks
from tests.helpers.released import V0_6_0, VERSIONS, checkout
from tests.helpers.wrapping import one_line

FINDING = "warning: hypervisor "  # a finding that is an error makes the command fail


@pytest.fixture(scope="module")
def installation(the_lab: None) -> Iterator[Path]:  # noqa: ARG001
    with installed() as folder:
        yield folder


@pytest.fixture
def user(installation: Path, tmp_path: Path) -> Iterator[Workstation]:
    mirror.pack(tmp_path / mirror.ETCD, {"etcd": b"never installed"})
    with started(4) as hypervisor, logged_in(hypervisor, installation) as workstation:
        workstation.publish(write_image(tmp_path), tmp_path / mirror.ETCD)
        yield workstation


@pytest.fixture
def remote(user: Workstation) -> Iterator[LabHypervisor]:
    with started(5) as hypervisor:
        user.trust(hypervisor)
        yield hypervisor


def give_addresses_to_others(hypervisor: LabHypervisor) -> None:
    host = "<host mac='52:54:00:00:00:01' name='printer' ip='192.168.122.101'/>"
    hypervisor.virsh(f'net-update default add ip-dhcp-host "{host}" --live --config')
    lease = {"ip-address": "192.168.122.102", "mac-address": "52:54:00:00:00:02", "hostname": "web"}
    leases = json.dumps([lease | {"expiry-time": int(time.time()) + 86400}])
    (hypervisor.folder / "libvirt/lib/dnsmasq/virbr0.status").write_text(leases)


def addresses(config: dict) -> list[str]:
    return [member["address"].removeprefix("192.168.122") for member in config["members"].values()]


def test_init_reads_libvirt_and_chooses_free_addresses_for_each_stack(user: Workstation) -> None:
    give_addresses_to_others(user.hypervisor)
    before = user.hypervisor.belongings()
    assert "the VMs on local are emulated" in one_line(user.succeed(f"etcd-cluster init {LOCAL}"))
    network = {"subnet": "192.168.122.0/24", "gateway": "192.168.122.1", "nameservers": ["192.168.122.1"]}
    local = {"uri": LOCAL, "accelerator": "qemu", "pool": "default", "network": "default", **network}
    assert user.config()["hypervisors"] == {"local": local}
    assert addresses(user.config()) == [".103", ".104", ".105"]
    assert user.config()["limits"]["boot"] == "1200s"

    with user.edited() as config:
        make_small(config)
    preview = one_line(user.succeed("pulumi preview"))
    assert "'pulumi up' reserves 192.168.122.103 (m1), 192.168.122.104 (m2), 192.168.122.105 (m3)" in preview
    assert "hypervisor local" not in preview

    user.succeed(f"{ONE_VM} --stack staging")
    assert addresses(user.config("staging")) == [".106"]
    added = user.succeed(f"etcd-cluster init --add {LOCAL} --stack production")
    assert "    m4:\n      kind: libvirt\n      hypervisor: local\n      address: 192.168.122.107" in added
    assert user.hypervisor.belongings() == before


@pytest.mark.soak
def test_init_names_what_it_cannot_know_and_spreads_vms_over_bridges(user: Workstation, remote: LabHypervisor) -> None:
    init = f"etcd-cluster init {LOCAL} {remote.uri}"
    user.groups = "nogroup"
    assert "sudo usermod -aG libvirt" in user.fail(init)
    user.groups = "libvirt"
    assert "lacks pulumi, virsh, mkisofs, xsltproc, ssh" in user.fail(f"PATH=${{PATH%%:*}} {init}")
    assert "Add --network SUBNET and --addresses ADDRESS,ADDRESS,ADDRESS" in user.fail(init)
    init += " --network 10.77.0.0/24 --gateway 10.77.0.1 --nameservers 10.78.0.1 --addresses 10.77.0.221,10.77.0.222"
    assert "is not in 10.77.0.0/24" in user.fail(f"{init},10.99.0.223")
    assert list(user.folder.iterdir()) == []
    user.succeed(f"{init},10.77.0.223")
    assert [member["hypervisor"] for member in user.config()["members"].values()] == ["local", "hv1", "local"]
    assert [(one["bridge"], "jump" in one) for one in user.config()["hypervisors"].values()] == [("br0", False)] * 2

    user.succeed(f"etcd-cluster init {remote.uri} --stack behind --members 1")
    jump = user.config("behind")["hypervisors"]["hv1"]["jump"]
    assert f"{jump['address']} {jump['host_key']}" in (remote.folder / "known_hosts").read_text()


def test_preview_and_up_name_all_mistakes_at_once_and_create_nothing(user: Workstation, remote: LabHypervisor) -> None:
    local = user.hypervisor
    user.succeed(f"etcd-cluster init {LOCAL}")
    give_addresses_to_others(local)
    local.run("mkdir /run/small /run/idle; mount -t tmpfs -o size=2m small /run/small")
    local.virsh("pool-create-as small dir --target /run/small", "pool-define-as idle dir --target /run/idle")
    remote.virsh("net-destroy default")
    mistakes = {  # the keys of a hypervisor, and what is found
        "a": ({"pool": "none"}, "it has no storage pool none"),
        "b": ({"pool": "idle"}, "the storage pool idle is not active"),
        "c": ({"pool": "small"}, "the storage pool small has 2 MiB free"),
        "d": ({"network": "none"}, "it has no network none"),
        "e": ({"network": None, "bridge": "br9"}, "it has no bridge br9"),
        "f": ({"accelerator": "kvm"}, "it has no KVM"),
        "g": ({"subnet": "10.1.0.0/24", "gateway": "10.1.0.1"}, "the NAT network default has the subnet 192.168.122.0"),
        "h": ({"nameservers": None}, "its VMs cannot install nftables without nameservers"),
        "i": ({"uri": remote.uri}, "the NAT network default is not active"),
    }
    with user.edited() as config:
        make_small(config)
        config["allow"] += ["even_size", "many_members"]
        config["members"]["m3"]["memory"] = "65536GiB"
        for number, (name, (keys, _)) in enumerate(mistakes.items(), 11):
            own = {key: value for key, value in (config["hypervisors"]["local"] | keys).items() if value}
            config["hypervisors"][name] = own
            address = own["subnet"].replace("0/24", str(number))
            config["members"][name] = {"kind": "libvirt", "hypervisor": name, "address": address}
    expected = [f"hypervisor {name}: {found}" for name, (_, found) in mistakes.items()] + [
        "192.168.122.101, the address of m1, is reserved for printer",
        "192.168.122.102, the address of m2, is leased to web",
        "but m3 needs 67108864 MiB",
        "hypervisor i: this machine cannot reach VMs in the NAT network default",
        "m1, m2, m3 cannot reach its VMs in the NAT network default",
    ]
    before = local.belongings()
    for command in ("pulumi preview", UP):
        refusal = user.fail(command).partition("Diagnostics:")[2].partition("error:")[2]
        assert [text for text in expected if text not in refusal] == []
    assert (local.belongings(), remote.belongings()) == (before, [])


def fail_to_start_a_vm(user: Workstation, *, protect_data: bool) -> str:
    user.succeed(ONE_VM)
    with user.edited() as config:
        make_small(config)
        config["machine"]["protect_data"] = protect_data
        config["preflight"] = {"skip": ["network"]}
    user.hypervisor.virsh("net-destroy default")
    output = user.fail(UP)
    assert user.hypervisor.virsh("list --inactive --autostart --name").strip().endswith("-m1-vm")
    return output


@pytest.mark.soak
def test_the_printed_way_back_from_a_failed_first_run_leaves_nothing(user: Workstation) -> None:
    advice = "For each data volume that it reports, run this in the project directory: pulumi state unprotect URN"
    assert advice in fail_to_start_a_vm(user, protect_data=True)
    [urn] = set(re.findall(r"urn:pulumi:[^\s'\"]+-data", user.fail(DESTROY)))
    user.succeed(f"pulumi state unprotect --yes {shlex.quote(urn)} && {DESTROY}")
    assert user.hypervisor.belongings() == []


@pytest.mark.soak
def test_a_member_with_volumes_gets_no_other_hypervisor(user: Workstation, remote: LabHypervisor) -> None:
    fail_to_start_a_vm(user, protect_data=False)
    before = user.hypervisor.belongings()
    with user.edited() as config:
        config["hypervisors"]["far"] = config["hypervisors"]["local"] | {"uri": remote.uri}
        config["members"]["m1"]["hypervisor"] = "far"
    assert "its data volume stays on local" in user.fail(UP)
    assert "**Refused**" in user.fail("etcd-cluster preview --markdown --stack production")
    assert (user.hypervisor.belongings(), remote.belongings()) == (before, [])
    user.succeed(DESTROY)


@pytest.mark.soak
def test_a_vm_moves_to_another_network_with_its_data_volume_and_to_another_pool_without(user: Workstation) -> None:
    local = user.hypervisor
    fail_to_start_a_vm(user, protect_data=False)
    local.run("mkdir /run/other")
    local.virsh("net-start default", "pool-create-as other dir --target /run/other")
    assert "-m1-vm is running" in user.fail(UP)
    [data] = local.folder.glob("libvirt/lib/images/*-data*")
    kept = data.with_name("kept")  # so a new volume cannot get the same inode
    kept.hardlink_to(data)
    written, vms = user.config()["hypervisors"]["local"], local.virsh("list --uuid")

    def up_with(**keys: str | None) -> str:
        with user.edited() as config:
            config["hypervisors"]["local"] = {key: value for key, value in (written | keys).items() if value}
            config["limits"]["step"] = "1s"
        return user.fail(UP)

    assert "it has no KVM" in up_with(accelerator="kvm")
    assert local.virsh("list --uuid") == vms
    assert "-m1-vm is running" in up_with(network=None, bridge="br0", subnet="192.168.122.0/25")
    assert " br0 " in local.virsh(f"domiflist {local.virsh('list --name').strip()}")
    assert (data.samefile(kept), local.reservations()) == (True, [])
    kept.unlink()
    assert "-m1-vm is running" in up_with(pool="other")  # refused only after the bootstrap
    assert (data.exists(), data.name in local.virsh("vol-list other")) == (False, True)
    user.succeed(DESTROY)


def break_the_upload_of_the_seed(user: Workstation) -> Path:
    """Leaves what a full pool does. With a real one, the provider sometimes hangs."""
    user.succeed("pulumi stack export --file state.json")
    state = json.loads((user.folder / "state.json").read_text())
    [seed] = [one for one in state["deployment"]["resources"] if one["urn"].endswith("-seed")]
    seed["initErrors"] = ["No space left on device"]
    del seed["outputs"]["size"]
    (user.folder / "state.json").write_text(json.dumps(state))
    user.succeed("pulumi stack import --file state.json")
    volume = user.hypervisor.folder / "libvirt/lib/images" / seed["outputs"]["name"]
    volume.write_bytes(b"")
    return volume


def wait_for_the_boot_sector(hypervisor: LabHypervisor) -> None:
    [log] = hypervisor.folder.glob("libvirt/log/qemu/*-console.log")
    end = time.monotonic() + SECONDS
    while LAST_WORDS not in log.read_text(errors="replace"):
        assert time.monotonic() < end
        time.sleep(0.2)


@pytest.mark.soak
def test_up_continues_a_failed_first_run_and_reports_a_vm_that_does_not_come_up(user: Workstation) -> None:
    local = user.hypervisor
    fail_to_start_a_vm(user, protect_data=False)
    seed = break_the_upload_of_the_seed(user)
    local.virsh("net-start default")
    assert "-m1-vm is running (booted)" in user.fail(UP)
    assert b"#cloud-config" in seed.read_bytes()
    [reservation] = local.reservations()
    assert re.fullmatch(r"<host mac='52:54:c0:a8:7a:65' name='etcd-\w+-m1' ip='192.168.122.101'/>", reservation)

    user.project = "other"
    user.succeed(ONE_VM)
    assert addresses(user.config()) == [".102"]
    user.project = "etcd"

    # Neither an inactive pool nor a lost image concerns a run that creates no VM.
    vms = local.virsh("list --uuid")
    user.internet.published.clear()
    shutil.rmtree(user.folder / ".cache/downloads")
    wait_for_the_boot_sector(local)
    local.virsh("pool-destroy default")
    assert f"Its console ends with: {LAST_WORDS}" in user.fail(UP)
    assert local.virsh("list --uuid") == vms
    assert local.virsh("pool-list --all --name").split() == ["default"]
    local.virsh("pool-start default")
    user.succeed(DESTROY)
    assert local.belongings() == []


@pytest.mark.soak
def test_a_new_hypervisor_gets_an_image_that_its_publisher_has_removed(user, remote) -> None:
    user.succeed(ONE_VM)
    with user.edited() as config:
        make_small(config)
        config["machine"]["protect_data"] = False
    assert "-m1-vm is running" in user.fail(UP)
    user.internet.published.clear()
    shutil.rmtree(user.folder / ".cache/downloads")
    with user.edited() as config:
        config["hypervisors"]["far"] = config["hypervisors"]["local"] | {"uri": remote.uri}
        config["members"] = {"m2": config["members"]["m1"] | {"hypervisor": "far"}}
        config["preflight"] = {"skip": ["nat"]}
    assert "-m2-vm is running" in user.fail(UP)
    user.succeed(DESTROY)
    assert (user.hypervisor.belongings(), remote.belongings()) == ([], [])


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize("commit", VERSIONS, ids=VERSIONS.get)
def test_the_vm_of_each_release_previews_without_a_replacement(commit: str, tmp_path: Path, tmp_path_factory) -> None:
    image = write_image(tmp_path)
    config = {
        "name": "old",
        "release": {"version": VERSION, "directory": f".cache/release/{VERSION}"},
        "hypervisors": {"lab": {"uri": LOCAL, "accelerator": "qemu", "bridge": "br0", "subnet": "10.77.0.0/24"}},
        "image": {"source": str(image), "sha256": file_sha256(image)},
        "machine": {"memory": "64MiB", "protect_data": False},
        "members": {
            "m1": {"kind": "libvirt", "hypervisor": "lab", "address": "10.77.0.31", "mac": "52:54:00:77:00:31"}
        },
        "limits": {"boot": "1s", "connect": "1s"},
        "allow": ["small_memory"],
    }
    stack = Stack("old-vm", tmp_path, config)
    stack.program = checkout(tmp_path_factory.mktemp("released"), commit)
    assert "old-m1-domain created" in stack.failed_up()
    stack.program = PROJECT
    preview = stack.pulumi("preview")
    stack.pulumi("destroy", "--yes", "--skip-preview")
    stack.forget()
    has_reserved_address = [*VERSIONS].index(commit) >= [*VERSIONS].index(V0_6_0)
    assert ("old-m1-address create" in preview) == (not has_reserved_address)
    replaced = re.findall(r"^ (?:\+-|-\+|- ) +\S+ (\S+) (?:replace|delete)", preview, re.MULTILINE)
    assert [name for name in replaced if not name.endswith("-certificate")] == []  # they get the CA's lifetime
    assert "hypervisor lab" not in preview  # a new VM would get a warning for its name servers


@pytest.mark.soak
def test_the_printed_commands_create_a_pool_and_a_network_on_a_remote_hypervisor(
    user: Workstation, remote: LabHypervisor
) -> None:
    user.succeed(f"etcd-cluster init {remote.uri} --members 1")
    remote.virsh("pool-destroy default", "pool-undefine default", "net-destroy default", "net-undefine default")
    refused = user.run("pulumi preview")
    assert refused.code != 0
    assert "Traceback" not in refused.text
    pool, network = sorted(printed_blocks(refused.text, "virsh |echo '<network>"), reverse=True)
    user.succeed(pool)
    user.succeed(network)
    assert FINDING not in user.succeed("pulumi preview")


@pytest.mark.soak
def test_init_completes_the_uri_until_the_plugin_connects(user: Workstation, remote: LabHypervisor) -> None:
    settings = f"Host rack\n HostName {remote.address}\n User root"
    settings += "\n IdentityFile ~/.ssh/rack\n UserKnownHostsFile ~/.ssh/racks"
    user.succeed(f"cd ~/.ssh; mv id_ed25519 rack; mv known_hosts racks; echo '{settings}' >config; chmod 600 config")
    user.succeed("ssh-keygen -qN '' -t ed25519 -f ~/other")
    with_agent = "ssh-agent sh -c 'ssh-add -q ~/other && {}'".format
    user.succeed(with_agent("etcd-cluster init qemu+ssh://rack/system --members 1"))
    uri = "qemu+ssh://root@rack/system?knownhosts=$HOME/.ssh/racks&sshauth=privkey&keyfile=~/.ssh/rack"
    assert user.config()["hypervisors"]["rack"]["uri"] == uri
    assert FINDING not in user.succeed(with_agent("pulumi preview"))
    assert "hypervisor: rack" in user.succeed(with_agent("etcd-cluster init --add qemu+ssh://rack/system"))

    user.succeed("echo ' HostKeyAlgorithms +ssh-rsa' >>~/.ssh/config")
    assert "misreads a HostKeyAlgorithms" in user.fail("pulumi preview")
    user.succeed("sed -i s/+ssh-rsa/ssh-ed25519,rsa-sha2-512/ ~/.ssh/config")
    remote.run("mv /run/libvirt/libvirt-sock /run/libvirt/virtqemud-sock")
    assert "enable --now virtproxyd.socket" in user.fail("pulumi preview")


@pytest.mark.soak
def test_init_fits_the_root_disk_to_the_image_and_keeps_a_network_with_settings(
    user: Workstation, tmp_path: Path
) -> None:
    subprocess.run(["qemu-img", "resize", "-q", tmp_path / "image", "+20G"], check=True)
    user.publish(tmp_path / "image", tmp_path / mirror.ETCD)
    limited = "<network><name>lan</name><forward mode='bridge'/><bridge name='br0'/><port isolated='no'/></network>"
    user.hypervisor.run(f'echo "{limited}" >/run/lan.xml')
    user.hypervisor.virsh("net-create /run/lan.xml")
    subnet = "--network 10.77.0.0/24 --gateway 10.77.0.1 --nameservers 10.78.0.1 --addresses 10.77.0.221"
    user.succeed(f"{ONE_VM} --vm-network lan {subnet}")
    assert user.config()["hypervisors"]["local"]["network"] == "lan"
    assert user.config()["machine"]["root_disk"] == "21GiB"
    with user.edited() as config:
        make_small(config)
        config["machine"]["root_disk"] = "20GiB"
    assert "etcd-cluster:machine.root_disk 21GiB" in user.fail("pulumi preview")
    user.succeed("rm -r .cache/downloads")
    assert "etcd-cluster:machine.root_disk 21GiB" in user.fail(UP)
    with user.edited() as config:
        config["machine"]["root_disk"] = "21GiB"
    assert "-m1-vm is running" in user.fail(UP)


@pytest.mark.soak
def test_the_advice_for_a_session_lets_the_plugin_connect(user: Workstation) -> None:
    user.groups = "users"
    pool = "pool-define-as default dir --target $HOME/images; pool-start --build default"
    user.succeed(f'virsh --connect qemu:///session "{pool}"')
    bridge = "--members 1 --vm-network br0 --network 10.77.0.0/24 --gateway 10.77.0.1 --nameservers 10.78.0.1"
    advice = user.fail(f"etcd-cluster init qemu:///session {bridge} --addresses 10.77.0.221")
    assert "/system in `uri`" in advice
    assert "virtproxyd" not in advice
    with user.edited() as config:
        config["hypervisors"]["local"]["uri"] += f"?socket={user.home}/.cache/libvirt/libvirt-sock"
    assert "libvirt plugin" not in user.succeed("pulumi preview")


@pytest.mark.soak
def test_enlarged_data_volumes_and_a_deleted_image_replace_no_vm(user: Workstation) -> None:
    local = user.hypervisor
    user.succeed(f"etcd-cluster init {LOCAL}")
    with user.edited() as config:
        make_small(config)
        config["machine"]["protect_data"] = False
    user.fail(f"{UP} --continue-on-error")  # the VMs never answer
    vms = sorted(local.virsh("list --name").split())
    before = sorted([*local.virsh("list --uuid").split(), *local.belongings()])
    deleted = local.run("cd /var/lib/libvirt/images; ls *-production-local-* *-m1-seed-*").split()
    local.virsh(f"blockresize {vms[1]} vdb 20GiB", f"blockresize {vms[2]} vdb 12GiB", f"destroy {vms[0]}")
    local.virsh(*(f"vol-delete --pool default {name}" for name in deleted))
    user.succeed("pulumi refresh --yes --skip-preview")
    preview = user.succeed("pulumi preview")
    assert re.findall(r"\d+ to (?:replace|delete)", preview) == []
    assert "is kept with its size of 20" in preview
    user.fail(f"{UP} --continue-on-error")
    local.virsh(f"start {vms[0]}")
    assert sorted([*local.virsh("list --uuid").split(), *local.belongings()]) == before


@pytest.mark.soak
def test_a_first_run_with_parallel_1_uploads_the_image_and_starts_the_vm(user: Workstation) -> None:
    """The hook of the upload must not wait for a thread that a queued resource holds."""
    user.succeed(f"etcd-cluster init {LOCAL}")
    with user.edited() as config:
        make_small(config)
    assert "-vm is running" in user.fail(f"{UP} --parallel 1")


@pytest.mark.soak
def test_an_old_state_a_new_key_and_a_protected_volume_are_refused_before_any_vm_changes(user: Workstation) -> None:
    local = user.hypervisor
    user.succeed(ONE_VM)
    with user.edited() as config:
        make_small(config)
        config["allow"].append("even_size")
    user.fail(UP)  # the VMs never answer
    user.succeed("pulumi stack export --file old.json")
    only_m1 = local.belongings()
    with user.edited() as config:
        config["members"]["m2"] = config["members"]["m1"] | {"address": "192.168.122.102"}
    user.fail(f"{UP} --continue-on-error")
    both = local.virsh("list"), local.belongings()

    assert "login-key cannot be replaced" in user.fail(f"{UP} --replace '**-login-key'")
    with user.edited() as config:
        second = config["members"].pop("m2")
    [unprotect] = printed_blocks(user.run(UP).text, "pulumi state unprotect '")
    assert "-m2-data" in unprotect
    with user.edited() as config:
        config["members"]["m2"] = second
    user.succeed("pulumi stack import --file old.json")
    [delete] = printed_blocks(user.run(UP).text, "virsh ")
    assert (local.virsh("list"), local.belongings()) == both

    user.succeed(delete)
    assert [one for one in local.belongings() if one not in local.reservations()] == only_m1[:-1]
