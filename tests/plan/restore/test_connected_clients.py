"""The proposal of a restore names the connected clients, unless there are too many."""

from etcd_cluster.plan.restore.clients import lines_before
from etcd_cluster.state.restores import SnapshotClients
from tests.helpers.desired_states import desired


def connected_lines(count: int) -> list[str]:
    addresses = [f"203.0.113.{number}" for number in range(count)]
    return [line for line in lines_before(SnapshotClients(), desired(3), addresses) if "(connected)" in line]


def test_many_connected_clients_share_one_line() -> None:
    assert len(connected_lines(20)) == 20
    [line] = connected_lines(250)
    assert "203.0.113.3 and 246 more" in line
