"""Valid stack files, also those of the project, and the values that follow from them."""

from pathlib import Path

import pytest

from etcd_cluster.config.hosts import LibvirtMember, SshMember
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec, ImageSpec
from etcd_cluster.etcd.members import Member, Ports
from etcd_cluster.etcd.versions import Version
from tests.config.fixtures import EXAMPLES, HERE, ROOT, STACKS, FakeFiles, base, changed, filled_in, stack_file


def accepted(name: str) -> ClusterSpec:
    return parse(stack_file(HERE / "accepted" / f"{name}.yaml"), files=FakeFiles())


@pytest.mark.parametrize("path", STACKS, ids=lambda path: path.stem)
def test_a_stack_is_accepted(path: Path, tmp_path: Path) -> None:
    project = path.with_name("Pulumi.yaml")
    common = {key: one["value"] for key, one in stack_file(project).items()} if project.exists() else {}
    filled = tmp_path / path.name
    filled.write_text(filled_in(path.read_text()))
    assert parse({**common, **stack_file(filled)}, files=FakeFiles()).members


def test_the_documentation_of_members_links_to_every_example_of_a_change() -> None:
    page = "".join((ROOT / "docs" / name).read_text() for name in ("members.md", "vms.md"))
    examples = list((EXAMPLES / "members").iterdir())
    assert len(examples) >= 9
    assert not [path.name for path in examples if f"examples/members/{path.name}" not in page]


def test_members_are_sorted_by_name() -> None:
    raw = changed(base(), {})
    raw["members"] = dict(reversed(raw["members"].items()))
    assert [member.name for member in parse(raw, files=FakeFiles()).etcd_members] == ["m1", "m2", "m3"]


def test_members_have_the_ports_of_the_cluster() -> None:
    ports = Ports(client=12379, peer=12380, metrics=12381)
    assert accepted("six_on_two_hypervisors").etcd_members[-2] == Member(
        name="right-2", address="192.0.2.132", ports=ports
    )


def test_a_member_has_the_type_of_its_kind() -> None:
    members = accepted("six_on_two_hypervisors").members
    assert isinstance(members["left-1"], LibvirtMember)
    assert isinstance(members["metal"], SshMember)


def test_a_hypervisor_without_members_is_not_used() -> None:
    assert accepted("six_on_two_hypervisors").used_hypervisors == ("left", "right")
    assert accepted("one_existing_host").used_hypervisors == ()


def test_sizes_are_in_the_units_of_libvirt_and_limits_in_seconds() -> None:
    spec = accepted("six_on_two_hypervisors")
    left = spec.members["left-1"]
    assert isinstance(left, LibvirtMember)
    assert (spec.machine.memory, spec.machine.data_disk, left.memory) == (16 * 1024, 40, 32 * 1024)
    assert (spec.limits.boot, spec.certificates.leaf.validity_days) == (120.0, 90)


def test_a_release_directory_has_a_checksum_for_each_binary_and_its_own_etcdctl() -> None:
    release = accepted("one_existing_host").release
    assert sorted(release.checksums) == ["etcd", "etcdctl", "etcdutl"]
    assert release.etcdctl == "releases/3.7.3/etcdctl"
    assert release.version == Version(3, 7, 3)


def test_a_release_at_a_url_has_one_checksum_and_uses_etcdctl_from_path() -> None:
    release = accepted("six_on_two_hypervisors").release
    assert (release.checksums, release.sha256, release.etcdctl) == ({}, "a" * 64, "etcdctl")


def test_local_releases_are_pushed_and_urls_are_pulled_unless_delivery_is_push() -> None:
    url = {"directory": None, "url": "http://mirror.example.org/etcd.deb", "sha256": "c" * 64}
    archive = {"directory": None, "archive": "downloads/debian-12.qcow2"}
    cases = [({}, True), (url, False), (url | {"delivery": "push"}, True), (archive, True)]
    releases = [parse(changed(base(), {"release": change}), files=FakeFiles()).release for change, _ in cases]
    assert [release.pushed for release in releases] == [pushed for _, pushed in cases]
    assert releases[-1].sha256 == "a" * 64


def test_checksums_of_an_image_come_from_the_configuration_or_from_sha256sums() -> None:
    written = accepted("six_on_two_hypervisors").image
    beside = parse(base(), files=FakeFiles()).image
    assert written is not None
    assert beside is not None
    assert (written.checksum, written.kernel_checksum, written.initrd_checksum) == ("b" * 64, "c" * 64, "d" * 64)
    assert (beside.checksum, beside.kernel_checksum, beside.cmdlines) == ("a" * 64, "", None)


def test_a_kernel_command_line_is_sorted_and_has_arguments_without_a_value_last() -> None:
    image = accepted("six_on_two_hypervisors").image
    assert image is not None
    assert image.cmdlines == [{"console": "ttyS0", "root": "/dev/vda1"}, {"_": "quiet ro"}]


def test_admin_is_always_a_client_and_kubernetes_uses_apiserver_if_that_is_a_client() -> None:
    assert accepted("one_existing_host").certificates.client_names == ("admin", "apiserver")
    assert accepted("one_existing_host").kubernetes_client == "apiserver"
    assert accepted("six_on_two_hypervisors").certificates.client_names == ("admin", "prometheus")
    assert accepted("six_on_two_hypervisors").kubernetes_client == "admin"


def test_a_host_key_is_stored_without_its_comment() -> None:
    only = accepted("one_existing_host").members["only"]
    assert isinstance(only, SshMember)
    assert len(only.host_key.split()) == 2


def test_a_private_key_is_stored_and_never_printed() -> None:
    key = "-----BEGIN OPENSSH PRIVATE KEY-----\nabc\n-----END OPENSSH PRIVATE KEY-----\n"
    spec = parse(changed(base(), {"ssh": {"private_key": key.rstrip()}}), secrets={"ssh"}, files=FakeFiles())
    assert spec.configuration.ssh.private_key is not None
    assert spec.configuration.ssh.private_key.get_secret_value() == key
    assert "abc" not in repr(spec)


def test_a_repeated_kernel_argument_starts_a_new_map_as_in_the_provider() -> None:
    image = ImageSpec(
        source="i",
        checksum="",
        kernel="k",
        kernel_checksum="",
        initrd=None,
        initrd_checksum="",
        cmdline="b=2 x a=1 a=0",
    )
    assert image.cmdlines == [{"a": "0"}, {"a": "1", "b": "2"}, {"_": "x"}]


def test_a_host_key_can_be_a_whole_line_of_ssh_keyscan() -> None:
    key = base()["members"]["m3"]["host_key"]
    member = parse(changed(base(), {"members": {"m3": {"host_key": f"10.77.0.13 {key}"}}}), files=FakeFiles()).members[
        "m3"
    ]
    assert isinstance(member, SshMember)
    assert member.host_key == key
