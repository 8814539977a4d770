"""A client on two hosts can log in to a real etcd after each change of its password, also after one that fails."""

import getpass
from collections.abc import Iterator
from pathlib import Path

import pytest
from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.client_hosts.texts import authority_digests
from etcd_cluster.state.desired import DesiredClient
from tests.engine.conftest import VERSION
from tests.helpers.users import PATRONI
from tests.helpers.world import KilledError
from tests.ssh.real_accounts import RealCluster, real_cluster

pytestmark = pytest.mark.engine
CA = "-----BEGIN CERTIFICATE-----\n1g1\n-----END CERTIFICATE-----\n"
HOSTS = ("db1", "db2")


def up(cluster: RealCluster, password: str) -> list[str]:
    """Without a password, the client does not use the gateway. Its check fails with a password in the file `bad`."""
    client = DesiredClient(
        name="patroni",
        kind="plain",
        hosts=[{"name": name, "login": {"address": name, "user": "root", "host_key": ""}} for name in HOSTS],
        files={"ca.crt": CA, "client.crt": "crt", "client.key": "key"} | ({"password": password} if password else {}),
        directory="/HOST/files",
        owner=getpass.getuser(),
        reload="cat password >../loaded || true",
        check="! cmp -s ../loaded ../bad",
        timeout=0.1,
    )
    cluster.keys |= {"declared": (client,), "client_authorities": tuple(authority_digests(CA))}
    return cluster.up(copy_with(PATRONI, password=SecretStr(password), gateway=bool(password)))


def assert_all_use(cluster: RealCluster, password: str, hosts: tuple[str, ...] = HOSTS) -> None:
    paths = [cluster.folder / host / file for host in hosts for file in ("files/password", "loaded")]
    assert ({path.read_text() for path in paths}, cluster.rights("patroni", password)) == ({password}, {"-w"})


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[RealCluster]:
    with real_cluster(VERSION, tmp_path) as made:
        up(made, "first")
        yield made


def test_after_a_failed_check_etcd_and_all_hosts_have_the_previous_password(cluster: RealCluster, capfd) -> None:
    (cluster.folder / "db2/bad").write_text("second")
    with pytest.raises(OperationError, match="previous files again, and works with them") as failure:
        up(cluster, "second")
    assert_all_use(cluster, "first")
    printed = f"{capfd.readouterr()}{failure.value}"
    assert not [password for password in ("first", "second") if password in printed]
    up(cluster, "third")
    assert_all_use(cluster, "third")
    assert cluster.rights("patroni", "first") == {"--"}


def test_while_a_host_is_unreachable_the_password_is_repaired_but_not_changed(cluster: RealCluster) -> None:
    cluster.unreachable.add("patroni on db2")
    with pytest.raises(OperationError, match="the password of patroni is not changed: patroni on db2"):
        up(cluster, "second")
    assert_all_use(cluster, "first")
    cluster.as_root("user delete patroni", "user add patroni:by-hand")
    up(cluster, "first")
    assert_all_use(cluster, "first")


def test_after_a_killed_run_a_failed_check_brings_back_no_password_that_is_gone(cluster: RealCluster) -> None:
    cluster.killed_at = "client_hosts_command"
    with pytest.raises(KilledError):
        up(cluster, "second")
    cluster.killed_at = ""
    (cluster.folder / "db1/bad").write_text("second")
    with pytest.raises(OperationError, match="check exited with code 1"):
        up(cluster, "second")
    assert_all_use(cluster, "second", ("db1",))
    (cluster.folder / "db1/bad").unlink()
    up(cluster, "second")
    assert_all_use(cluster, "second")


def test_without_the_gateway_the_password_ends_and_its_file_goes_unless_a_person_has_written_it(
    cluster: RealCluster,
) -> None:
    (cluster.folder / "db2/files/password").write_text("mine")
    assert up(cluster, "") == ["update patroni on db1 with a reload", "remove the password of patroni"]
    assert [path.read_text() for path in cluster.folder.glob("db?/**/password")] == ["mine"]
    assert cluster.rights("patroni", "first") == {"--"}
