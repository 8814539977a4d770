"""`status` of a cluster in which somebody has turned etcd's authentication on."""

from datetime import UTC, datetime

import pytest

from etcd_cluster.operations.commands.status import inspection
from etcd_cluster.operations.commands.status.model import ClusterStatus, build_status
from etcd_cluster.operations.commands.status.table import wide_table
from tests.operations.drawn import confirmed

ROLES = 'role {"perm":[{"permType":2,"key":"Lw==","range_end":"MA=="}]} all keys\nrole {"header":{}} nothing\n'


def status_with(printed: str) -> ClusterStatus:
    seen, desired = confirmed()
    desired = desired.model_copy(update={"clients": {"apiserver": datetime(2030, 1, 1, tzinfo=UTC)}})
    return build_status(seen, {"m1": inspection.parse_inspection(printed)}, desired)


@pytest.mark.parametrize(
    ("printed", "denied"),
    [
        ("authentication denied\n", "m1-tools"),
        (f"{ROLES}authentication on\n", "apiserver"),
        (f'user apiserver {{"header":{{}}}}\n{ROLES}authentication on\n', "apiserver"),
        (f'user apiserver {{"roles":["nothing"]}}\n{ROLES}authentication on\n', "apiserver"),
    ],
)
def test_a_healthy_cluster_that_denies_a_certificate_is_not_as_desired(printed: str, denied: str) -> None:
    status = status_with(printed)
    assert not status.as_desired
    assert f"get 'permission denied': {denied}.\nIf you have the password" in wide_table(status)


@pytest.mark.parametrize("role", ["root", "all keys"])
def test_authentication_with_rights_for_every_client_is_no_problem(role: str) -> None:
    assert status_with(f'user apiserver {{"roles":["{role}"]}}\n{ROLES}authentication on\n').as_desired
