"""A run that is killed before it has created the resource of the final backup does not look like a destroy."""

from pathlib import Path

import pytest

from etcd_cluster.state.recorded import LAST_BACKUP
from tests.components.stacks import RELEASE, S3, existing, own_program
from tests.helpers.program import SLOWLY, run

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3"), "backup": S3}
CLUSTER = f"EtcdCluster(probe=False, **{CONFIG!r}).export()"
# The provider takes long for this one resource. Then the program prints what it has recorded, and exits at once.
KILL = f"""
import json, os, time

monitor = pulumi.runtime.settings.get_monitor()
create = monitor.mocks.new_resource

def create_or_exit(resource):
    if resource.name == "c{LAST_BACKUP}":
        time.sleep({SLOWLY})
        print(json.dumps({{name: vars(one) for name, one in monitor.program.items()}}, default=str), flush=True)
        os._exit(0)
    return create(resource)

monitor.mocks.new_resource = create_or_exit
"""


@pytest.mark.slow
def test_a_run_records_that_it_has_a_final_backup_only_after_that_resource_exists(tmp_path: Path) -> None:
    killed = run({}, program=own_program(tmp_path, KILL, CLUSTER))
    finished = run({}, program=own_program(tmp_path, CLUSTER))

    assert "c-rollout" in killed
    assert "has_last_backup" not in killed["c component"].outputs
    assert finished["c component"].outputs["has_last_backup"] is True
