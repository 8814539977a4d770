"""Host keys of existing hosts, as ssh-keygen writes them."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.parse import parse
from etcd_cluster.ssh.auth import host_key_options
from etcd_cluster.state.desired import SshAccess
from tests.config.fixtures import FakeFiles, base, changed
from tests.helpers.needs import require_programs


def created(directory: Path, *kind: str) -> str:
    """The content of a new public key: its type, the key, and a comment."""
    require_programs("ssh-keygen")
    subprocess.run(["ssh-keygen", "-q", "-t", *kind, "-N", "", "-f", directory / "key"], check=True)
    return (directory / "key.pub").read_text()


def stored(key: str) -> str:
    member = parse(changed(base(), {"members": {"m3": {"host_key": key}}}), files=FakeFiles()).members["m3"]
    assert isinstance(member, SshMember)
    return member.host_key


@pytest.mark.parametrize(
    "kind", [["ed25519"], *(["ecdsa", "-b", bits] for bits in ("256", "384", "521"))], ids=" ".join
)
def test_a_key_that_hosts_in_fips_mode_have_is_accepted_and_used_for_connections(
    tmp_path: Path, kind: list[str]
) -> None:
    key = created(tmp_path, *kind)
    assert stored(key) == " ".join(key.split()[:2])
    access = SshAccess(address="192.0.2.1", user="root", host_key=stored(key))
    assert host_key_options(access)["server_host_key_algs"] == [key.split()[0]]


def test_an_rsa_key_is_an_error_because_new_versions_of_openssh_refuse_it(tmp_path: Path) -> None:
    with pytest.raises(InvalidConfigError, match="is a host key of type ssh-rsa"):
        stored(created(tmp_path, "rsa"))


def test_a_key_with_the_type_of_another_key_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(InvalidConfigError, match="is not an SSH host key"):
        stored(created(tmp_path, "ecdsa", "-b", "256").replace("nistp256", "nistp384"))
