"""No way into a real etcd gives a client more than its rights."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.state.desired import DesiredUser
from tests.engine.conftest import VERSION
from tests.etcd.cases import EACH_RELEASE
from tests.helpers.users import PATRONI
from tests.ssh.real_accounts import RealCluster, real_cluster

pytestmark = pytest.mark.engine
SERVED = "server.crt"  # the common name of the member's certificate


@pytest.fixture(params=EACH_RELEASE)
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[RealCluster]:
    with real_cluster(request.param, tmp_path) as made:
        yield made


def test_the_rights_of_the_server_certificate_are_reported_and_taken(cluster: RealCluster) -> None:
    cluster.up(PATRONI)
    cluster.as_root(f"user add {SERVED} --no-password", f"user grant-role {SERVED} root")
    assert cluster.rights() == {"ww", "--"}
    before = findings(*cluster.observe(PATRONI))
    cluster.up(PATRONI)
    assert (cluster.rights(), cluster.rights("patroni", "s3cret")) == ({"--"}, {"-w"})
    assert f"has the permissions of {SERVED} without a password" in before[0].message
    assert not findings(*cluster.observe(PATRONI))


def test_passwords_that_the_configuration_does_not_have_stop_working(cluster: RealCluster) -> None:
    cluster.as_root("user add root:theirs", "user grant-role root root", "auth enable")
    assert cluster.rights("root", "theirs") == {"ww"}
    cluster.up(PATRONI)
    assert (cluster.rights("root", "theirs"), cluster.rights("patroni", "s3cret")) == ({"--"}, {"-w"})
    without_gateway = DesiredUser(name="patroni", write=PATRONI.write)
    assert cluster.up(without_gateway) == ["remove the password of patroni"]
    assert cluster.rights("patroni", "s3cret") == {"--"}


@pytest.mark.parametrize("cluster", [VERSION], indirect=True)
def test_the_entries_in_the_log_grow_with_the_changes_and_not_with_their_square(cluster: RealCluster) -> None:
    users = [DesiredUser(name=f"app{number}", write=(f"/{number}/",)) for number in range(12)]
    before = cluster.log_entries
    cluster.up(*users)
    changes = 4 * len(users)
    assert changes < cluster.log_entries - before < 3 * changes
