"""The output of `status`."""

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import Repair
from etcd_cluster.cli.status.table import status_table, wide_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import choose_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.observed import Entry, Observation, Unreachable
from etcd_cluster.state.recorded import SECRET, SIGNATURE, exported_resources
from etcd_cluster.workflows.status.model import build_status
from tests.cli.inspections import INSPECTED
from tests.helpers.desired_states import desired, etcd, file_set, with_last_run
from tests.helpers.generated_observations import UNITS, confirmed
from tests.helpers.golden import agrees_with
from tests.helpers.observations import BARE, DOWN, changed, without
from tests.helpers.symptoms import with_status
from tests.helpers.wrapping import one_line

HERE = Path(__file__).parent


def test_a_healthy_cluster_that_matches_the_configuration_is_as_desired() -> None:
    seen, wanted = confirmed()
    status = build_status(copy_with(seen, inspections=dict.fromkeys(("m1", "m2", "m3"), INSPECTED)), wanted)
    assert status.as_desired
    assert [one.name for one in status.members if one.leader] == ["m1"]


@pytest.mark.parametrize("what", ["stopped", "outdated", "changed", "unreachable"])
def test_any_difference_from_the_configuration_is_not_as_desired(what: str) -> None:
    seen, wanted = confirmed()
    inspections = dict.fromkeys(("m1", "m2", "m3"), INSPECTED)
    match what:
        case "stopped":
            seen = changed(seen, "m2", status=None, entries=None, unit=UNITS[2])
        case "outdated":
            wanted = desired(3, file_set(settings="other"))
        case "changed":
            inspections["m2"] = copy_with(INSPECTED, changed=("/opt/etcd/cfg/etcd.yml",))
        case _:
            seen = copy_with(without(seen, "m2"), unreachable=(Unreachable(name="m2", reason="no route"),))
    assert not build_status(copy_with(seen, inspections=inspections), wanted).as_desired


def with_a_fourth_member(seen: Observation, *, learner: bool) -> Observation:
    """The same cluster, after m4 was added to it."""
    status, entries = seen["m3"].status, seen.entries
    assert status is not None
    assert entries is not None
    entry = Entry(id="4", name="m4", peer_url=etcd("m4").peer_url, client_url=etcd("m4").client_url, learner=learner)
    known = [copy_with(host, entries=(*entries, entry)) for host in seen.hosts]
    joined = {
        "name": "m4",
        "identity": None,
        "status": copy_with(status, learner=learner, member_id="4"),
    }
    return Observation(hosts=(*known, copy_with(known[-1], **joined)))


def test_voters_are_healthy_while_another_member_is_a_learner() -> None:
    seen = with_a_fourth_member(confirmed()[0], learner=True)
    status = build_status(seen, desired(4))
    assert status.state == "3 of 3 voters healthy, learner m4, leader m1, etcd 3.6.16"
    assert [one.health for one in status.members] == [*["healthy"] * 3, "the member is a learner, not a voter"]
    assert [line.split()[2] for line in status_table(status).splitlines() if line.startswith(" m4")] == ["learner"]
    assert not status.as_desired


def test_voters_are_healthy_before_another_member_joins_and_before_one_leaves() -> None:
    seen, three = confirmed()
    bare = copy_with(seen["m3"], **{"name": "m4", **BARE})
    before = build_status(Observation(hosts=(*seen.hosts, bare)), desired(4))
    assert before.state.startswith("3 of 3 members healthy")
    assert [one.health == "healthy" for one in before.members] == [True, True, True, False]
    grown = with_a_fourth_member(seen, learner=False)
    after = build_status(Observation(hosts=grown.hosts[:3]), three)
    assert {one.health for one in after.members} == {"healthy"}
    assert after.preview.steps.endswith("remove m4 (it is not in the configuration)")
    assert not after.as_desired


def test_the_table_has_a_row_for_each_member_and_issues_below() -> None:
    seen, wanted = confirmed()
    seen = changed(seen, "m2", status=None, entries=None, unit=UNITS[2])
    seen = changed(seen, "m1", clock=900.0 + 86400 * 2)
    seen = copy_with(without(seen, "m3"), unreachable=(Unreachable(name="m3", reason="no route to host"),))
    drift = copy_with(INSPECTED, changed=("/etc/systemd/system/etcd.service",))
    wanted = with_last_run(wanted, clients={"admin": datetime(2027, 5, 1, tzinfo=UTC)})
    seen = copy_with(seen, rejected=("192.0.2.9: certificate has expired",))
    status = build_status(copy_with(seen, inspections={"m1": drift, "m2": Inspection()}), wanted)
    for file, told in {"status.txt": status_table(status), "status-wide.txt": wide_table(status)}.items():
        drawn = "".join(f"{line.rstrip()}\n" for line in told.splitlines())
        assert agrees_with(HERE / "golden" / file, drawn)


@pytest.mark.parametrize("length", [2, 20, 40, 63, 88])
def test_the_table_fits_100_columns_with_long_names_and_problems(length: int) -> None:
    seen, wanted = confirmed()
    status = build_status(
        copy_with(changed(seen, "m2", **DOWN), inspections=dict.fromkeys(wanted.names, INSPECTED)), wanted
    )
    long = {"host": "2001:db8:1234:5678:9abc:def0:1234:5678", "health": "it has a long problem; " * 12}
    members = tuple(copy_with(one, **{"name": one.name.ljust(length, "x"), **long}) for one in status.members)
    told = status_table(copy_with(status, members=members, cluster="c" * 63))
    assert max(map(len, told.splitlines())) <= 100
    assert told.count("UNHEALTHY") == 3
    assert one_line(told).count("it has a long problem;") == 12


def test_outdated_members_are_named_although_the_table_has_no_file_set() -> None:
    told = status_table(build_status(confirmed()[0], desired(3, file_set(settings="other"))))
    assert "\nm1, m2, m3: the release, settings or certificates are outdated\nplan: restart m2\n      then " in told


@pytest.mark.parametrize(
    "command", ["'systemctl start --no-block etcd'", "\n  etcd-cluster free-space --stack a-long-name-of-a-stack\n"]
)
def test_a_command_is_never_broken_into_lines(command: str) -> None:
    for words in range(20):
        assert command in wrap_text(f"the host's disk {'word ' * words}{command} on m1", 40)
    alone = f"run:\n  {command.strip()}"
    assert wrap_text(alone, 40) == alone


def test_changed_files_have_a_way_out_for_one_member_at_a_time() -> None:
    seen, wanted = confirmed()
    drift = copy_with(INSPECTED, changed=("/etc/systemd/system/etcd.service.d/mine.conf",))
    status = build_status(copy_with(seen, inspections={"m1": INSPECTED, "m2": drift, "m3": drift}), wanted)
    assert [one.actions for one in status.preview.fix] == [(Repair(members=("m2",)),)]
    assert [action.action for action in status.members[1].fix[0].actions] == ["move_away", "on_host", "pulumi"]
    assert [finding.members for finding in status.findings] == [("m2",), ("m3",)]


def test_a_missing_leader_is_no_alarm() -> None:
    seen, wanted = confirmed()
    seen = with_status(seen, "m1", errors=("etcdserver: no leader", "memberID:1 alarm:NOSPACE "))
    told = status_table(build_status(seen, wanted))
    assert "m1: etcd reports etcdserver: no leader; memberID:1 alarm:NOSPACE" in told
    assert build_status(seen, wanted).members[0].alarms == ("memberID:1 alarm:NOSPACE",)


def test_a_finding_of_several_members_is_printed_once() -> None:
    seen, wanted = confirmed()
    for name in ("m1", "m2", "m3"):
        seen = with_status(seen, name, errors=("memberID:1 alarm:NOSPACE ",))
    lines = [line for line in status_table(build_status(seen, wanted)).splitlines() if "NOSPACE" in line]
    assert [line.count("NOSPACE") for line in lines] == [1]
    assert "m1, m2, m3: " in lines[0]


def exported(*resources: tuple[str, str, str], cluster_id: str = "") -> dict[str, dict]:
    """The output of `pulumi stack export --show-secrets` for commands: name, time of change, settings in the input."""
    return {
        "deployment": {
            "resources": [
                {
                    "type": "command:local:Command",
                    "urn": f"urn:pulumi:s::etcd-cluster::etcd:cluster:Cluster$command:local:Command::{name}",
                    "modified": modified,
                    "inputs": {"stdin": {SIGNATURE: SECRET, "plaintext": json.dumps(target(settings))}},
                    "outputs": {"stdout": json.dumps({"cluster_id": cluster_id})},
                }
                for name, modified, settings in resources
            ]
        }
    }


def newest(state: dict[str, dict]) -> Desired:
    return export.require_desired("s", choose_cluster("s", exported_resources(state), ""))


def target(settings: str) -> str:
    return desired(3, file_set(settings=settings)).model_dump_json()


def test_the_newest_recorded_desired_state_is_used() -> None:
    failed = exported(
        ("c-rollout", "2026-01-01T00:00:00Z", "old"),
        ("c-m1-membership", "2026-01-02T00:00:00Z", "new"),
        cluster_id="c1",
    )
    told = newest(failed)
    assert told.members[0].file_set.settings == "new"
    assert told.known_cluster == "c1"


def test_the_certificates_of_clients_are_read_from_the_stack() -> None:
    state = exported(("c-rollout", "2026-01-01T00:00:00Z", "s"))
    for parent, name, end in (
        ("etcd:pki:Pki", "c-client-admin", "2027-05-01T00:00:00Z"),
        ("etcd:members:Credentials", "c-m1-credentials-server", "2027-06-01T00:00:00Z"),
    ):
        urn = (
            f"urn:pulumi:s::p::{parent}$etcd:pki:Leaf$tls:index/locallySignedCert:LocallySignedCert::{name}-certificate"
        )
        state["deployment"]["resources"].append({"urn": urn, "outputs": {"validityEndTime": end}})
        previous = {"urn": urn, "outputs": {"validityEndTime": "2026-05-01T00:00:00Z"}, "delete": True}
        state["deployment"]["resources"].append(previous)
    assert newest(state).known_clients == {"admin": datetime(2027, 5, 1, tzinfo=UTC)}


def test_a_command_of_the_users_own_program_is_not_taken_for_the_cluster() -> None:
    own = exported(("canary-rollout", "2026-01-03T00:00:00Z", "own"))
    text = json.dumps(own).replace("etcd:cluster:Cluster$", "")
    with pytest.raises(OperationError, match="has no cluster yet"):
        newest(json.loads(text))


def test_commands_refuse_a_stack_that_a_later_version_has_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    root = {"urn": "urn:pulumi:s::p::pulumi:pulumi:Stack::p-s", "outputs": {"etcd_cluster_version": "10.0.0"}}
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\necho '{json.dumps({'deployment': {'resources': [root]}})}'\n")
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    with pytest.raises(RefusalError, match=r"etcd-cluster 10\.0\.0 has changed the stack s"):
        export.read_desired("s")


def test_the_error_for_a_stack_without_a_cluster_has_a_fix() -> None:
    with pytest.raises(OperationError, match=r"has no cluster yet\.\nIn the project directory, run:\n  pulumi up"):
        newest({"deployment": {}})
    with pytest.raises(OperationError, match="has no cluster yet"):
        newest(exported(("c-m1-guard", "2026-01-02T00:00:00Z", "new")))


@pytest.mark.parametrize("size", [1, 3])
def test_a_member_that_runs_without_its_data_is_unhealthy_in_the_first_line_and_in_the_table(size: int) -> None:
    seen, wanted = confirmed(size)
    status = build_status(changed(seen, "m1", data=False), wanted)
    assert status.state.startswith(f"{size - 1} of {size} members healthy")
    assert [member.name for member in status.members if not member.is_healthy] == ["m1"]


def test_the_only_member_is_not_removed_but_restored_from_its_process() -> None:
    seen, wanted = confirmed(1)
    preview = build_status(changed(seen, "m1", data=False), wanted).preview
    assert not preview.steps
    assert [fix_option.actions[0].arguments[-1] for fix_option in preview.fix] == ["m1", "FILE"]


def test_the_first_line_names_a_row_that_it_does_not_count() -> None:
    seen, _ = confirmed()
    bare = copy_with(seen["m3"], **{"name": "m4", **BARE})
    assert build_status(Observation(hosts=(*seen.hosts, bare)), desired(4)).state.endswith("not in the cluster: m4")


@pytest.mark.parametrize(("login", "shown"), [("198.51.100.1", "198.51.100.1"), ("127.0.0.1", "192.0.2.1")])
def test_a_host_has_the_address_of_its_login_unless_that_is_a_forwarded_port(login: str, shown: str) -> None:
    seen, wanted = confirmed()
    first, *others = wanted.members
    first = copy_with(first, host=copy_with(first.host, address=login))
    assert build_status(seen, copy_with(wanted, members=(first, *others))).members[0].host == shown
