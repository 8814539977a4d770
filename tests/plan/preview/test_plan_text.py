"""The forms of a plan in words."""

import json

from etcd_cluster.plan.preview.plan_text import NO_STEPS, PlanText
from etcd_cluster.review.review import Review

PLAN = PlanText(("start m3 (it has failed, then stopped)", "restart m1"), "one member restarts at a time")


def test_a_step_stays_one_step_whatever_its_words_are() -> None:
    review = Review.parse(Review(cluster="c", state="c: well", plan=PLAN).stored())
    assert review.as_json["plan"] == [*PLAN.steps, PLAN.effect]
    assert review.text.splitlines()[1:] == [
        "plan: start m3 (it has failed, then stopped)",
        "      then restart m1",
        "      one member restarts at a time",
    ]


def test_an_empty_plan_is_not_the_same_as_no_plan() -> None:
    for plan, entries in [(NO_STEPS, ["nothing to change"]), (None, [])]:
        assert Review.parse(Review(cluster="c", state="c: well", plan=plan).stored()).as_json["plan"] == entries


def test_a_stored_review_has_the_keys_that_the_command_of_0_5_0_accepts() -> None:
    stored = json.loads(Review(cluster="c", state="c: well", plan=PLAN).stored())
    assert stored.keys() == {"cluster", "state", "changes", "remarks", "steps", "refusal", "cautions", "is_warning"}
    assert isinstance(stored["steps"], str)
