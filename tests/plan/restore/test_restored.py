"""A cluster that was restored from a snapshot has another ID. The stack accepts it only with consent for this ID."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.members.join import plan_join
from etcd_cluster.plan.planner import plan, plan_early_joins
from etcd_cluster.plan.steps import AddLearner, RecordMembers, Refusal, RemoveMember
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.restores import Origin
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import BARE, DOWN, changed


def restored(*names: str) -> tuple[Observation, Desired]:
    """The cluster c1 of the stack, after these members were restored as c2. Their records are still those of c1."""
    seen, wanted = confirmed()
    entries = tuple(copy_with(entry, id=f"new-{entry.id}") for entry in seen.entries or ())
    for name in names:
        status = seen[name].status
        assert status is not None
        ids = {"cluster_id": "c2", "member_id": f"new-{status.member_id}", "leader": "new-1"}
        seen = changed(seen, name, status=copy_with(status, **ids), entries=entries)
    return seen, copy_with(wanted, known_cluster="c1")


def refusal_message(seen: Observation, wanted: Desired) -> str:
    refused = plan(seen, wanted)
    assert isinstance(refused, Refusal)
    return refused.message


def consent(wanted: Desired, cluster_id: str = "c2") -> Desired:
    return copy_with(wanted, restored_cluster=cluster_id)


def test_a_restored_cluster_is_refused_with_the_line_that_accepts_it() -> None:
    seen, wanted = restored("m1", "m2", "m3")
    accept = "pulumi config set --path etcd-cluster:restored_cluster c2 &&\n  pulumi up"
    assert refusal_message(seen, wanted).endswith(accept)
    assert refusal_message(seen, consent(wanted, "c9")).endswith(accept)
    assert "c1" in refusal_message(seen, copy_with(wanted, known_cluster="")), "the records on the hosts are enough"


def test_with_consent_only_the_new_ids_are_recorded() -> None:
    seen, wanted = restored("m1", "m2", "m3")
    steps = plan(seen, consent(wanted))
    assert isinstance(steps, tuple)
    assert [type(step) for step in steps] == [RecordMembers]


def test_no_member_of_a_restored_cluster_is_replaced() -> None:
    """Its recorded ID is not in the member list any more, like that of a member that lost its data."""
    seen, wanted = restored("m1", "m2", "m3")
    assert [plan_join(seen, wanted, name) for name in ("m1", "m2", "m3")] == [(), (), ()]
    down = plan_join(changed(seen, "m3", **DOWN), wanted, "m3")
    assert isinstance(down, Refusal), "its data may be those of the restored cluster"


def test_a_member_that_was_not_restored_joins_without_data_if_its_files_were_moved_away() -> None:
    seen, wanted = restored("m1", "m2", "m3")
    steps = plan(changed(seen, "m3", **BARE), consent(wanted))
    assert isinstance(steps, tuple)
    assert {step.members for step in steps} == {("m3",)}
    assert [type(step) for step in steps][:2] == [RemoveMember, AddLearner]


def test_a_cluster_that_is_not_completely_restored_is_refused_with_consent_too() -> None:
    seen, wanted = restored("m1", "m2")
    assert "m1 to c1 (etcd reports c2); m2 to c1 (etcd reports c2); m3 to c1" in refusal_message(seen, consent(wanted))
    seen, wanted = restored("m1", "m2", "m3")
    assert "more than one cluster" in refusal_message(changed(seen, "m3", **DOWN), consent(wanted))
    away = Observation(hosts=seen.hosts[:2], unreachable=(Unreachable(name="m3", reason="off"),))
    assert "m3: off" in refusal_message(away, consent(wanted))


def test_the_consent_stays_in_the_configuration_without_any_effect() -> None:
    seen, wanted = confirmed()
    assert plan(seen, consent(copy_with(wanted, known_cluster="c1"))) == ()
    assert plan(seen, consent(copy_with(wanted, known_cluster="c1"), "c1")) == ()
    assert "another cluster, c1" in refusal_message(seen, consent(copy_with(wanted, known_cluster="c3")))


def test_a_lost_host_that_returns_with_its_previous_data_is_named_in_every_refusal() -> None:
    """The others were restored by this program, which recorded the previous ID on them."""
    seen, wanted = restored("m1")
    identity, status = seen["m1"].identity, seen["m1"].status
    assert identity
    assert status
    known = {"cluster_id": "c2", "member_id": status.member_id, "origin": Origin(former=("c1",), sha256="")}
    seen = changed(changed(seen, "m1", identity=copy_with(identity, **known)), "m2", **DOWN)
    seen = changed(seen, "m3", **BARE)
    joined = plan_early_joins(seen, wanted, "m3")
    assert isinstance(joined, Refusal)
    for text in (refusal_message(seen, wanted), joined.message):
        assert text.startswith("the data on m2 is from before the restore of this cluster")
    issues = {issue.member: issue.message for issue in health_issues(seen, wanted)}
    assert issues["m2"] == "its data is from before the restore of this cluster"
    assert "cluster ID" not in issues.get("m1", "")
