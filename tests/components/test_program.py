"""The whole program with mocks."""

import json
from typing import Any

import pytest

from etcd_cluster.components.artifacts import artifacts
from tests.components.stacks import RELEASE, STORED_KEY, existing
from tests.helpers.program import Program, run


def test_the_rollout_waits_for_every_membership(on_hosts: Program) -> None:
    assert {f"c-m{n}-membership" for n in (1, 2, 3)} <= set(on_hosts["c-rollout"].depends_on)


def test_memberships_do_not_wait_for_each_other(on_hosts: Program) -> None:
    assert not [name for name in on_hosts["c-m3-membership"].depends_on if name.endswith("-membership")]


def test_everything_is_installed_in_one_connection_and_the_membership_waits_for_it(on_hosts: Program) -> None:
    installs = {name for name, one in on_hosts.items() if one.type.startswith("command:remote:") and "-m2-" in name}
    assert installs == {"c-m2-install"}
    assert {*installs, "c-m2-lifecycle-shutdown"} <= set(on_hosts["c-m2-membership"].depends_on)


@pytest.fixture(scope="module")
def with_uploads(tmp_path_factory: pytest.TempPathFactory) -> Program:
    """Three existing hosts, to which the release is uploaded."""
    archive = tmp_path_factory.mktemp("release") / "etcd.tar.gz"
    archive.write_text("etcd")
    release = {"version": "3.6.16", "archive": str(archive), "sha256": artifacts.file_sha256(archive)}
    return run({"name": "c", "release": release, "members": existing("m1", "m2", "m3"), "ssh": STORED_KEY})


@pytest.mark.parametrize("fixture", ["on_hosts", pytest.param("with_uploads", marks=pytest.mark.slow)])
def test_nothing_is_installed_on_a_host_before_its_preflight(request: pytest.FixtureRequest, fixture: str) -> None:
    program = request.getfixturevalue(fixture)
    remote = {name: one for name, one in program.items() if one.type.startswith("command:remote:")}
    assert remote
    for name, one in remote.items():
        member = name.split("-")[1]
        assert f"c-{member}-preflight" in one.depends_on or f"c-{member}-software-upload" in one.depends_on, name


@pytest.mark.slow
def test_uploads_of_two_members_do_not_wait_for_each_other(with_uploads: Program) -> None:
    for name in ("c-m2-software-upload", "c-m2-install"):
        assert not [other for other in with_uploads[name].depends_on if "-m1-" in other or "-m3-" in other]


def test_a_join_does_not_wait_for_other_machines(on_vms: Program) -> None:
    target = json.loads(on_vms["c-m1-membership"].inputs["stdin"]["value"])
    assert [member["host_identity"] for member in target["members"]] == ["", "", ""]
    assert not [name for name in on_vms["c-m1-membership"].depends_on if name in {"c-m2-domain", "c-m3-domain"}]


def test_resources_are_deleted_before_they_are_replaced(on_vms: Program) -> None:
    for provider in ("command:", "libvirt:"):
        resources = [one for one in on_vms.values() if one.type.startswith(provider)]
        assert resources
        assert not [one for one in resources if not one.delete_before_replace]


def test_only_shutdown_and_membership_are_skipped_in_a_destroy(on_vms: Program) -> None:
    skipped = {name for name, one in on_vms.items() if one.deleted_with}
    nouns = ("membership", "lifecycle-shutdown")
    assert skipped == {f"c-m{n}-{noun}" for n in (1, 2, 3) for noun in nouns}


def test_private_keys_are_only_in_secret_inputs(on_vms: Program) -> None:
    assert any("PRIVATE KEY" in json.dumps(one.inputs) for one in on_vms.values())
    for name, one in on_vms.items():
        assert "PRIVATE KEY" not in json.dumps(_plain(one.inputs)), name


def test_the_url_of_a_release_is_only_in_secret_inputs_because_it_can_have_a_token(on_hosts: Program) -> None:
    for name, one in on_hosts.items():
        assert RELEASE["url"] not in json.dumps(_plain(one.inputs)), name
    assert RELEASE["url"] in on_hosts["c-m1-install"].inputs["stdin"]["value"]


def test_settings_are_not_secret_and_do_not_contain_other_members(on_hosts: Program) -> None:
    text = on_hosts["c-m1-files"].inputs["etcd.yml"]
    assert "192.0.2.21" in text
    assert "192.0.2.22" not in text
    assert "initial-" not in text


def test_the_command_line_that_pulumi_prints_above_an_error_of_install_is_short(on_hosts: Program) -> None:
    assert len(on_hosts["c-m1-install"].inputs["create"]) < 40


def _plain(value: Any) -> Any:
    if isinstance(value, dict):
        if "4dabf18193072939515e22adb298388d" in value:
            return "secret"
        return {key: _plain(inner) for key, inner in value.items()}
    return [_plain(inner) for inner in value] if isinstance(value, list) else value


COUNTS_CHECKS = """
from unittest.mock import patch
from etcd_cluster import EtcdCluster
from etcd_cluster.components.artifacts import artifacts

with patch.object(artifacts, "file_sha256", wraps=artifacts.file_sha256) as digest:
    EtcdCluster()
assert digest.call_count == 1, digest.call_count
"""


@pytest.mark.slow
def test_an_archive_is_checked_once_for_all_uploads(tmp_path) -> None:
    archive, main = tmp_path / "etcd.tar.gz", tmp_path / "main.py"
    archive.write_text("etcd")
    main.write_text(COUNTS_CHECKS)
    release = {"version": "3.6.16", "archive": str(archive), "sha256": artifacts.file_sha256(archive)}
    program = run({"name": "c", "release": release, "members": existing("m1", "m2", "m3")}, program=main)
    assert {f"c-m{n}-software-upload" for n in (1, 2, 3)} <= set(program)
