"""What `status` finds on a host without problems."""

from datetime import UTC, datetime

from etcd_cluster.state.inspection import Inspection

INSPECTED = Inspection(
    since=900.0,
    quota=2 << 30,
    certificates={"server": datetime(2027, 5, 1, tzinfo=UTC), "peer": datetime(2028, 1, 1, tzinfo=UTC)},
)
