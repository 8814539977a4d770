"""Many users and roles of a real etcd are read over one connection, with the same result as etcdctl gives."""

from pathlib import Path

import pytest
from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe import accounts
from etcd_cluster.state.desired import DesiredUser
from tests.engine.conftest import VERSION
from tests.helpers.users import PATRONI
from tests.ssh.real_accounts import real_cluster

pytestmark = pytest.mark.engine
USERS = [DesiredUser(name=f"app{one}", write=(f"/app{one}/",), read=("/shared/",)) for one in range(12)]


@pytest.mark.parametrize("setting", ["", "max-concurrent-streams: 20\n"])
def test_one_connection_reads_what_etcdctl_reads(tmp_path: Path, setting: str, monkeypatch) -> None:
    with real_cluster(VERSION, tmp_path, setting) as cluster:
        other = copy_with(PATRONI, name="other")
        cluster.up(*USERS, PATRONI, other)
        cluster.as_root("user add --new-user-password=x stray", "role add é", "role grant-permission é read key")
        changed = (
            *USERS[1:],
            PATRONI,
            copy_with(other, password=SecretStr("wrong")),
            copy_with(PATRONI, name="app0"),
            DesiredUser(name="stray"),
        )

        cluster.scripts.clear()
        together = cluster.observe(*changed)[0].authentication
        connections = cluster.scripts.count("send_requests")
        monkeypatch.setattr(accounts, "FEW", 1000)
        assert together == cluster.observe(*changed)[0].authentication

    assert connections >= 1 if setting else connections == 1
    assert len(together.accounts.users) == 16
    assert (together.wrong_passwords, together.passwordless) == (("app0", "other"), ("app0",))
    assert together.stray_passwords == ("stray",)
