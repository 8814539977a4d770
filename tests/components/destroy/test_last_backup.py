"""The resource that makes a last backup when the stack is destroyed."""

import json
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.version import VERSION
from tests.components.stacks import RELEASE, S3, existing, own_program
from tests.helpers.program import Program, run

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3")}


def with_backup(folder: Path, **backup: Any) -> Program:
    config = CONFIG | {"backup": S3 | backup}
    return run({}, program=own_program(folder, f"EtcdCluster(probe=False, **{config!r}).export()"))


def before(resources: Program, name: str) -> set[str]:
    """All resources that are created before this one, and deleted after it."""
    found: set[str] = set()
    new = {name}
    while new:
        found |= new
        new = {one for known in new for one in resources[known].depends_on} - found
    return found - {name}


@pytest.mark.slow
@pytest.mark.parametrize(("backup", "option"), [({}, ""), ({"before_destroy": "required"}, " --required")])
def test_the_last_backup_comes_before_every_other_deletion(tmp_path: Path, backup: Any, option: str) -> None:
    resources = with_backup(tmp_path, **backup)
    last, protection = "c-last-backup", "c-machine.protect_data"
    real = {name for name, one in resources.items() if not one.type.startswith(("etcd:", "etcd-cluster:"))}
    assert before(resources, last) >= real - {last, "c-logins", protection}
    assert last in resources["c-logins"].depends_on, "a login that fails stops the run before the backup is made"
    assert "c-logins" in resources[protection].depends_on, "protected data stop the run before the backup is made"
    assert not resources[last].deleted_with
    inputs = resources[last].inputs
    assert inputs["delete"].endswith(f" last-backup{option}")
    assert (inputs["create"], inputs["update"]) == ("true", "true")


def test_without_backups_there_is_no_such_resource(on_hosts: Program) -> None:
    assert "c-last-backup" not in on_hosts


def test_without_backups_the_first_deletion_shows_that_commands_start(on_hosts: Program) -> None:
    first, protection = "c-client-files", "c-machine.protect_data"
    real = {name for name, one in on_hosts.items() if not one.type.startswith(("etcd:", "etcd-cluster:"))}
    assert before(on_hosts, first) >= real - {first, "c-logins", protection}
    assert first in before(on_hosts, protection)
    assert on_hosts[first].inputs["delete"].endswith(f" pre-destroy test {VERSION}")


def test_the_logins_of_all_existing_hosts_are_tested_first(on_hosts: Program) -> None:
    check = on_hosts["c-logins"]
    assert [member["name"] for member in json.loads(check.inputs["stdin"]["value"])["members"]] == ["m1", "m2", "m3"]
    assert "c-client-files" in check.depends_on
