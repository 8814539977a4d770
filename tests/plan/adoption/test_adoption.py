"""The plan that adopts a running cluster, and everything that is refused before the first member stops."""

from collections.abc import Callable
from datetime import UTC, datetime

import pytest

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan, plan_early_joins, refuse_foreign
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.adoption.former_etcd import Takeover
from etcd_cluster.state.observed import Observation
from tests.helpers.adoptions import TLS, TOKEN, foreign, stopped_in, taken, with_certificates, with_former, with_process
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, changed, newcomer, refusal_message, unreachable


def texts(steps: object) -> list[str]:
    assert isinstance(steps, tuple), steps
    return list(map(str, steps))


def test_members_are_taken_over_one_at_a_time_after_a_snapshot_and_the_leader_last() -> None:
    assert texts(plan(*foreign())) == [
        "take over m2 after a snapshot",
        "take over m3",
        "move leadership from m1 to m2",
        "take over m1",
        "update the firewall on m1, m2, m3",
    ]


def test_only_the_last_member_of_etcd_3_4_cannot_be_given_back_and_gets_a_snapshot_of_its_own() -> None:
    seen, wanted = foreign("3.4.23", "3.5.37")
    assert [step.is_final for step in plan(seen, wanted) if hasattr(step, "is_final")] == [False, False, True]
    assert texts(plan(taken(seen, "m2", "m3"), wanted))[1] == "take over m1 after a snapshot (this cannot be undone)"


def test_a_preview_says_what_runs_and_what_happens_on_each_host() -> None:
    seen, wanted = foreign("3.4.23", "3.5.37")
    shown = preview(with_process(seen, "m2", disk="/var"), wanted, joining=wanted.names)
    assert "3 of 3 members healthy, leader m1, etcd 3.4.23" in shown.state
    assert "/pki/etcd.crt until 2031-01-02, CA /pki/ca.crt until 2030-03-04" in shown.advice
    assert (
        "m1: etcd restarts once, with its data and its certificates; the data moves to /opt/etcd/data" in shown.advice
    )
    assert "the data stays on the disk of /var" in shown.advice
    assert "The last takeover cannot be undone" in shown.advice


def test_without_the_line_nothing_is_planned_and_the_refusal_has_the_configuration() -> None:
    seen, wanted = foreign()
    seen = with_process(seen, "m1", options=TLS | {"quota-backend-bytes": str(8 << 30), "max-wals": "5"})
    printed = refusal_message(seen, copy_with(wanted, adopt=""))
    assert '\n  etcd-cluster:adopt: "c1"\n  etcd-cluster:members:\n    "m1": {kind: "ssh", address: ' in printed
    assert '\n  etcd-cluster:settings:\n    quota: "8GiB"\n  # ' in printed


def option(name: str, value: str) -> Callable[[Observation], Observation]:
    return lambda seen: with_process(seen, "m3", options=TLS | {name: value})


def status(**fields: object) -> Callable[[Observation], Observation]:
    return lambda seen: changed(seen, "m3", status=copy_with(seen["m3"].status, **fields))


def listing(name: str, peer: str) -> Callable[[Observation], Observation]:
    return lambda seen: with_former(seen, "m1", members=(*seen["m1"].former.members[:2], (name, peer, "")))


def all_with(version: str) -> Callable[[Observation], Observation]:
    return lambda seen: seen.with_hosts(*(with_former(seen, name, version=version)[name] for name in seen.reached))


ENDED = datetime.fromtimestamp(0, UTC)
OBSTACLES: dict[str, Callable[[Observation], Observation]] = {
    "these hosts are unreachable: m3": lambda seen: unreachable(seen, "m3"),
    "etcd does not run on m3": lambda seen: changed(seen, "m3", former=None, has_other_etcd=False, **DOWN),
    "these hosts have another one": lambda seen: with_former(seen, "m3", cluster_id="c2"),
    "has no quorum (timed out)": lambda seen: with_former(seen, "m3", complaint="timed out"),
    "alarm:NOSPACE": status(errors=("memberID:3 alarm:NOSPACE",)),
    "the member is a learner": status(learner=True),
    "etcd reports a downgrade": status(downgrade="3.5.0"),
    "etcd3: peers https://192.0.2.3:2380": listing("etcd3", "https://192.0.2.3:2380"),
    "m3: peers https://db3:2380": listing("m3", "https://db3:2380"),
    "m3 runs etcd 3.6.17, so": lambda seen: with_former(seen, "m3", version="3.6.17"),
    "m1 runs etcd 3.5.35, so": all_with("3.5.35"),
    "too old to adopt": all_with("3.3.27"),
    "minor versions of etcd (m1, m2: 3.6.16; m3: 3.5.35)": lambda seen: with_former(seen, "m3", version="3.5.35"),
    "authentication is enabled": lambda seen: with_former(seen, "m3", has_authentication=True),
    "without TLS": option("listen-client-urls", "http://192.0.2.3:2379,http://127.0.0.1:2379"),
    "peers without TLS": option("listen-peer-urls", "https://192.0.2.3:2380,http://192.0.2.3:7001"),
    "does not listen on https://192.0.2.3:2380": option("listen-peer-urls", "https://198.51.100.3:2380"),
    "lacks 192.0.2.3, at which": lambda seen: with_former(
        seen, "m3", peer=copy_with(seen["m3"].former.peer, addresses=())
    ),
    "without client-cert-auth": lambda seen: with_former(seen, "m3", is_denied=True, complaint="denied"),
    "without a certificate signed by a CA": lambda seen: with_former(seen, "m3", peer=None),
    "runs with enable-v2": option("enable-v2", "true"),
    "runs with force-new-cluster": option("force-new-cluster", "true"),
    "runs with peer-crl-file": option("peer-crl-file", "/pki/crl"),
    "runs with peer-cert-allowed-cn": option("peer-cert-allowed-cn", "etcd"),
    "its CA expires on 1970-01-01": lambda seen: with_certificates(seen, "m3", authority_expires=ENDED),
    "lacks one of the addresses": lambda seen: with_certificates(seen, "m3", addresses=("192.0.2.3",)),
    "is valid for clients": lambda seen: with_certificates(seen, "m3", is_for_clients=False),
    "the host does not have: /etcd-data": lambda seen: with_former(seen, "m3", elsewhere=("/etcd-data",)),
    "has no etcdctl": lambda seen: with_process(seen, "m3", etcdctl=""),
    "etcd runs in ssh.service": lambda seen: with_process(seen, "m3", starter="unknown", started_by="ssh.service"),
    "systemd stops api.service": lambda seen: with_process(seen, "m3", dependent_units=("api.service",)),
    "special character": lambda seen: with_process(seen, "m3", data="/my data"),
    "not both on the disk": lambda seen: with_process(seen, "m3", is_log_on_other_disk=True),
    "which exist: /opt/etcd/data/member": lambda seen: with_process(
        seen, "m3", blocking_paths=("/opt/etcd/data/member",)
    ),
    "etcd runs as db": lambda seen: with_process(seen, "m3", data="/opt/etcd/data", user="db"),
    "clients are connected to 10.1.1.1": lambda seen: with_process(seen, "m3", used_addresses=("10.1.1.1",)),
    "knows only this member": lambda seen: with_process(seen, "m3", api_server_endpoints=("https://127.0.0.1:2379",)),
}


@pytest.mark.parametrize("reason", OBSTACLES)
def test_an_obstacle_on_any_host_is_refused_with_its_reason_and_a_way(reason: str) -> None:
    seen, wanted = foreign()
    refusal = plan(OBSTACLES[reason](seen), wanted)
    assert isinstance(refusal, Refusal)
    assert reason in refusal.problem
    assert refusal.fix


def test_an_option_that_is_switched_off_is_no_obstacle() -> None:
    seen, wanted = foreign()
    assert texts(plan(option("enable-v2", "false")(seen), wanted))


def test_no_empty_cluster_is_bootstrapped_in_place_of_the_one_to_adopt() -> None:
    seen, wanted = foreign()
    for name in wanted.names:
        seen = changed(seen, name, former=None, has_other_etcd=False, **BARE)
    assert "no etcd listens on the port 2380" in refusal_message(seen, wanted)


def test_a_stopped_former_member_is_not_replaced_although_all_others_are_taken_over() -> None:
    seen, wanted = foreign()
    seen = changed(taken(seen, "m1", "m2"), "m3", former=None, has_other_etcd=False, **DOWN)
    assert "etcd does not run on m3" in refusal_message(seen, wanted)
    assert plan_early_joins(seen, wanted, "m3") == ()


@pytest.mark.parametrize(
    ("stage", "step"), [("begun", "take over m2"), ("returning", "give m2 back to its former etcd")]
)
def test_the_member_of_a_killed_run_comes_first_also_without_quorum(stage: str, step: str) -> None:
    seen, wanted = foreign()
    seen = unreachable(stopped_in(seen, "m2", stage), "m3")
    assert texts(plan(seen, wanted)) == [f"{step} (its takeover was interrupted)"]


def test_a_former_etcd_that_a_killed_run_has_not_stopped_is_stopped_only_after_all_checks() -> None:
    seen, wanted = foreign()
    seen = changed(seen, "m2", takeover=Takeover(stage="begun", token=TOKEN, former=seen["m2"].former))
    assert texts(plan(seen, wanted)) == ["give m2 back to its former etcd (its takeover was interrupted)"]


def test_other_commands_are_refused_while_a_takeover_is_interrupted() -> None:
    seen, wanted = foreign()
    seen = stopped_in(taken(seen, "m1", "m3"), "m2", "begun")
    assert "the takeover of m2 was interrupted" in str(refuse_foreign(seen, wanted))


def test_no_command_stops_or_removes_an_etcd_that_no_stack_has_started() -> None:
    seen, wanted = foreign()
    assert taken(seen, "m2").foreign_hosts(wanted.token_prefix, "c1") == ("m1", "m3")


def test_no_member_joins_on_a_host_without_former_certificates() -> None:
    wanted = copy_with(confirmed()[1], adopt="c1", known_cluster="c1")
    assert "m2 cannot join: members still use the certificates of the adopted cluster" in refusal_message(
        newcomer(), wanted
    )


@pytest.mark.parametrize("keys", [{}, {"adopt": "c1"}, {"restored_cluster": "c1"}])
def test_the_former_stack_cannot_take_its_cluster_back(keys: dict[str, str]) -> None:
    seen, wanted = foreign()
    former_stack = copy_with(wanted, **{"token_prefix": "old", "known_cluster": "c1", "adopt": "", **keys})
    assert "another stack has adopted the cluster c1" in refusal_message(taken(seen, *wanted.names), former_stack)


def test_other_commands_advise_to_finish_an_adoption_that_has_taken_over_some_members() -> None:
    seen, wanted = foreign()
    refusal = refuse_foreign(taken(seen, "m2"), wanted)
    assert "etcd runs on m1, m3, but this program did not start it" in refusal.problem
    assert refusal.fix[0] == fix_option(UP, when="an adoption is not finished")
