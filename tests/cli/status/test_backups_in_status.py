"""`status` shows the newest backup and drill, which the hosts report when they are observed."""

import json
from pathlib import Path

import pytest

from etcd_cluster.cli.status.table import wide_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.observed import ObservedHost
from etcd_cluster.workflows.status.model import build_status
from tests.helpers.desired_states import etcd
from tests.helpers.directory import Place
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed

STATE = {
    "every": 3600,
    "backup": {
        "time": "1970-01-01T10:00:00Z",
        "ended": "failed",
        "reason": "no space left in the store",
        "newest": {"id": "4f0c21ab", "time": "1970-01-01T00:00:00Z", "member": "m3", "size": 41 << 20},
    },
    "drill": None,
}


def observed(place: Place) -> HostBackups | None:
    """What the program reads from a host with these files."""
    host = parse_host(etcd("m1"), place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout)
    assert isinstance(host, ObservedHost)
    return host.backups


@pytest.mark.slow
def test_hosts_report_their_backups_and_a_broken_report_is_no_error(tmp_path: Path) -> None:
    place = Place(tmp_path)
    assert observed(place) is None
    for printed, expected in ((json.dumps(STATE), HostBackups.model_validate(STATE)), ("{", HostBackups())):
        place.upload("backup/bin/state", f"#!/bin/sh\necho '{printed}'\n")
        (place.root / "backup/bin/state").chmod(0o755)
        assert observed(place) == expected
    place.upload("backup/bin/state", "#!/bin/sh\nsleep 60\n")
    assert observed(place) == HostBackups()


def test_status_shows_the_newest_backup_and_every_warning() -> None:
    seen, wanted = confirmed()
    seen = changed(seen, "m1", backups=HostBackups.model_validate(STATE))
    seen = copy_with(seen, hosts=tuple(copy_with(one, clock=39600) for one in seen.hosts))
    status = build_status(seen, wanted)
    notes = wide_table(status).splitlines()[-5:-1]
    assert notes == [
        "warning: the backups of c need attention:",
        "  - the newest backup is 11 h old, but one is due every 1h. The command 'backup' makes one now",
        "  - m1: the last backup failed 1 h ago: no space left in the store",
        "newest backup: 11 h ago, 41 MiB, by m3; newest drill: none yet",
    ]
    assert status.as_desired, "old backups do not make a member unhealthy"
    assert json.loads(status.model_dump_json())["backups"]["newest"]["member"] == "m3"


def test_the_output_for_a_cluster_without_backups_is_as_before() -> None:
    seen, wanted = confirmed()
    assert "backups" not in build_status(seen, wanted).model_dump_json() + seen.model_dump_json()
