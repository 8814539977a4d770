"""Every error that the Pulumi program builds has a fix that some test follows, or is listed with its reason.

The cases are in refusals/. One case stands for its function, which can have further errors.
"""

import ast
from dataclasses import replace

import pytest

from tests.helpers.sources import PROJECT, parse_file
from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.etcd import settle
from tests.walk.refusals import adoption, authorities, own_programs, stack_keys, vms  # noqa: F401  they fill CASES
from tests.walk.refusals.case import CASES, Case, User, run
from tests.walk.refusals.sites import all_sites, recorded_sites
from tests.walk.vms import update_libvirt
from tests.walk.world import World

# These tests, or steps of tests, cause the error and then do what it says.
FOLLOWED_ELSEWHERE = {
    "clients/moved_hosts.py:refuse_moved_clients": (
        "engine/backups/test_safety_settings.py::test_a_client_does_not_follow_its_member_to_another_host_unasked"
    ),
    "cluster/phase.py:phase_after_run": "walk/test_host_down.py::test_no_phase_of_a_rotation_ends",
    "hosts/libvirt/misplaced_vms.py:_refuse_answering": (
        "vm/test_hypervisors.py::create_no_second_vm_while_the_first_one_runs"
    ),
    "hosts/replacements.py:refuse_blocked_replacements": (
        "engine/program/test_component.py::test_one_program_creates_machines_and_two_clusters_and_changes_them"
    ),
    "members/deadline.py:_stop": "engine/hosts/test_deadlines.py::test_useradd_that_hangs_is_stopped",
    "members/release.py:report_cause": (
        "engine/create/test_first_run_faults.py::test_a_full_disk_during_an_upload_is_reported_and_the_next_run_finishes"
    ),
    "pki/pki.py:_require_cross_signing": (
        "components/pki/test_company.py::test_an_authority_with_pathlen_0_admits_no_client_of_another_cluster"
    ),
    "stack/protection.py:refuse_after_destroy": (
        "engine/destroy/test_destroy.py::test_an_interrupted_destroy_is_reported_and_can_be_undone"
    ),
}
NO_TARGET = "its fix is to run without --target, and the simulated engine lacks that option"
OTHER_SDK = "it needs an SDK that lacks a private attribute, and no such release exists"
NOT_FOLLOWED = {
    "adoption/look.py:_read_cluster": "it passes on the error of a script, from `read_former_cluster`",
    "bridge/local_commands.py:require_output": NO_TARGET,
    "engine/sdk.py:descendants": OTHER_SDK,
    "engine/sdk.py:is_protected": OTHER_SDK,
    "hosts/libvirt/protected_volumes.py:_protected_urns": "it passes on the error of `export.read_resources`",
    "pki/certificates.py:bundle": NO_TARGET,
    "pki/connected.py:_last_desired": "its caller turns it into a reason to check the clients again. The run continues",
    "plugin/server.py:construct": "only the plugin's server runs it, and the walk has none",
}


def hosts_of(world: World) -> object:
    """Return the state of all hosts, without the write that a client makes after each command."""
    machines = {
        name: replace(one, data=one.data and one.data._replace(writes=frozenset()))
        for name, one in world.machines.items()
    }
    return machines, world.nodes, world.store, {uri: one.domains for uri, one in world.hypervisors.items()}


def test_every_error_of_the_program_has_a_followed_fix_or_a_reason() -> None:
    listed = [*(site for case in CASES for site in case.sites), *FOLLOWED_ELSEWHERE, *NOT_FOLLOWED]
    assert set(listed) == all_sites()
    assert len(listed) == len(set(listed)), "a function is listed twice"


def test_the_tests_that_follow_a_fix_exist() -> None:
    for place in FOLLOWED_ELSEWHERE.values():
        file, function = place.split("::")
        tree = parse_file(PROJECT / "tests" / file)
        assert function in {node.name for node in tree.body if isinstance(node, ast.FunctionDef)}, place


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES, ids=lambda case: case.history.__name__)
def test_the_refusal_changes_nothing_and_its_fix_works(case: Case, monkeypatch: pytest.MonkeyPatch) -> None:
    user = User(monkeypatch)
    history = case.history(user)
    user.world = world = next(history)
    settle(world)
    update_libvirt(world)
    before = world.copy()

    with recorded_sites() as sites:
        user.refusal = refusal = command(world, *user.line)
    assert refusal.code != 0
    assert sites >= set(case.sites), refusal.message
    assert case.says in one_line(refusal.message)
    assert hosts_of(world) == hosts_of(before)
    assert case.is_late or world.stack == before.stack

    assert next(history, None) is None
    run(world, *UP)
    assert set(world.serving) >= set(world.configuration.names)
