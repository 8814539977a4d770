from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh import script
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.observed import Observation
from tests.cli.backup_hosts import DRILL, observed
from tests.helpers.generated_observations import confirmed


@pytest.fixture
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[str, str], Path]:
    """Writes a program for backups; all hosts are one directory. They were observed at 12:00, and m1 leads."""
    for place in ("HELD", "LOCK", "ROOT"):
        monkeypatch.setitem(script.PLACES, place, str(tmp_path / place))
    (tmp_path / "ROOT/backup/bin").mkdir(parents=True)
    state = HostBackups.model_validate({"every": 21600, "drill": DRILL})
    seen = confirmed()[0]
    hosts = tuple(copy_with(one, backups=state, clock=43200) for one in seen.hosts)
    observed(monkeypatch, Observation(hosts=hosts))

    def write(name: str, text: str) -> Path:
        file = tmp_path / "ROOT/backup/bin" / name
        file.write_text(f"#!/bin/bash\n{text}\n")
        file.chmod(0o755)
        return Path(f"{file}.log")

    return write
