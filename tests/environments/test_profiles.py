"""The gate and `promote` see the values that members really get, also in histories of version 0.2.0."""

from datetime import timedelta

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.config.partial import parse_draft
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.environments import config_changes, gate
from etcd_cluster.environments.history import History, timestamp, with_health_check
from etcd_cluster.environments.history_gaps import completed_history, doubtful_keys
from etcd_cluster.environments.profiles import effective_history
from etcd_cluster.environments.values import comparable_values
from etcd_cluster.state.recorded import COMMAND, RecordedResource, Resources
from tests.config.fixtures import FakeFiles, base
from tests.environments.histories import after, run

NAME = "watch_progress_notify_interval"
WATCH = f"settings.{NAME}"
COUNT = "settings.snapshot_count"


def runs(profile: str, **settings: object) -> dict[str, str]:
    return comparable_values(parse(base() | {"profile": profile, "settings": settings}, files=FakeFiles()))


ETCD = runs("etcd")
KUBERNETES = runs("kubernetes")
SLOW = runs("kubernetes", **{NAME: "10m"})
BY_HAND = runs("etcd", **{NAME: "5s"}, snapshot_count=10000)
RELEASED = ETCD | {"profile": "kubernetes"}  # what 0.2.0 recorded for KUBERNETES, and for SLOW


def waiting(own: History, new: dict[str, str], staging: History, *exceptions: str, hours: int = 30) -> str:
    """Why the change has to wait at this hour."""
    promotion = Promotion.model_validate({"from": "staging", "healthy_for": timedelta(days=1)})
    return "\n".join(gate.reasons_to_wait(gate.gated_changes(own, new, exceptions), promotion, staging, after(hours)))


@pytest.mark.parametrize("recorded", [KUBERNETES, RELEASED], ids=["today", "0.2.0"])
def test_a_change_from_the_value_of_the_profile_to_the_default_of_etcd_waits(recorded: dict[str, str]) -> None:
    history = run((0, recorded))
    assert waiting(history, SLOW, history).startswith(f"{WATCH}: 5s -> 10m\n    - staging runs 5s, and has never run")
    assert not waiting(history, SLOW, run((0, SLOW)))
    assert not waiting(history, SLOW, run((0, ETCD)))


def test_a_change_to_the_value_of_the_profile_waits() -> None:
    assert waiting(run((0, SLOW)), KUBERNETES, run((0, ETCD))).startswith(f"{WATCH}: 10m -> 5s\n    - staging runs 10m")
    assert not waiting(run((0, SLOW)), KUBERNETES, run((0, RELEASED)))


def test_a_setting_that_is_left_to_etcd_against_the_profile_waits() -> None:
    history = run((0, KUBERNETES))
    assert f"{COUNT}: 10000 -> not set" in waiting(history, runs("kubernetes", snapshot_count=None), history)


@pytest.mark.parametrize("own", [KUBERNETES, RELEASED, BY_HAND])
@pytest.mark.parametrize("new", [KUBERNETES, BY_HAND, runs("kubernetes", **{NAME: "5s"})])
def test_another_way_to_write_the_same_values_is_no_change(own: dict[str, str], new: dict[str, str]) -> None:
    assert not gate.gated_changes(run((0, own)), new, ())


def test_a_new_profile_waits_for_its_values_and_not_for_its_name() -> None:
    assert not waiting(run((0, ETCD)), KUBERNETES, run((0, BY_HAND)))
    assert waiting(run((0, ETCD)), KUBERNETES, run((0, SLOW))) == (
        "profile: default (etcd) -> kubernetes\n"
        f"    - {WATCH}: 10m -> 5s: staging runs 10m, and has never run the new value; make this change in staging "
        "first, then wait for 1d"
    )


def test_exceptions_hold_for_the_values_of_a_new_profile() -> None:
    own = run((0, ETCD))
    assert not waiting(own, KUBERNETES, own, "profile")
    assert not waiting(own, KUBERNETES, run((0, SLOW)), WATCH)
    assert waiting(own, KUBERNETES, own, "settings").startswith("profile: ")
    assert waiting(own, runs("kubernetes", **{NAME: "1s"}), own, "profile").startswith(f"{WATCH}: 10m -> 1s")


def test_a_return_to_a_profile_that_the_released_program_recorded_does_not_wait() -> None:
    assert not gate.gated_changes(run((0, RELEASED), (1, ETCD)), KUBERNETES, ())
    assert not gate.gated_changes(run((0, ETCD), (1, RELEASED)), ETCD, ())


def test_the_first_run_of_this_program_does_not_restart_the_time_of_a_profile() -> None:
    released = run((0, ETCD), (2, RELEASED))
    staging = with_health_check(released, KUBERNETES, after(25))
    assert effective_history(staging) == effective_history(released)
    assert not doubtful_keys(staging)
    assert waiting(run((0, ETCD)), KUBERNETES, staging, hours=25)
    assert not waiting(run((0, ETCD)), KUBERNETES, staging, hours=26)


def state(seconds: int, *, installed: int = 3, waiting: str = "[]") -> Resources:
    """The resources of a stack whose last rollout ended at hour 4, and whose member has this interval."""
    config = f"snapshot-count: 10000\nwatch-progress-notify-interval: {seconds}000000000\n"
    install = {"create": f"bash -s -- '==> etcd.yml 0644\n{config}'"}
    return [
        RecordedResource(urn="::c-m1-install", modified=timestamp(after(installed)), outputs=install),
        RecordedResource(
            urn=f"{COMMAND}c-rollout", modified=timestamp(after(4)), outputs={"stdout": f'{{"waiting": {waiting}}}'}
        ),
    ]


def test_the_state_confirms_the_value_of_the_profile() -> None:
    assert completed_history(run((0, RELEASED)), state(5), after(30)) == run((0, RELEASED))


def test_a_value_that_the_released_program_did_not_record_is_no_change() -> None:
    own = completed_history(run((0, RELEASED)), state(600), after(30))
    assert not gate.gated_changes(own, SLOW, ())
    assert [str(change) for change in gate.gated_changes(own, KUBERNETES, ())] == [f"{WATCH}: 10m -> 5s"]


def test_a_value_that_the_released_program_did_not_record_counts_from_the_last_rollout() -> None:
    staging = completed_history(run((-100, RELEASED)), state(600), after(30))
    assert waiting(run((0, KUBERNETES)), SLOW, staging, hours=27)
    assert not waiting(run((0, KUBERNETES)), SLOW, staging, hours=28)
    assert "has never run the new value" in waiting(run((0, SLOW)), KUBERNETES, staging)


@pytest.mark.parametrize("resources", [state(600, installed=5), state(600, waiting='["m2"]')], ids=["failed", "paused"])
def test_a_value_that_was_installed_but_not_rolled_out_has_not_run(resources: Resources) -> None:
    staging = completed_history(run((0, RELEASED)), resources, after(100))
    assert waiting(run((0, KUBERNETES)), SLOW, staging, hours=100)


@pytest.mark.parametrize(
    ("profile", "written", "staging", "exceptions", "changes"),
    [
        ("kubernetes", {}, SLOW, (), {WATCH: "10m"}),
        ("kubernetes", {NAME: "10m"}, KUBERNETES, (), {WATCH: None}),
        ("kubernetes", {NAME: "10m"}, ETCD, (), {}),
        ("kubernetes", {}, RELEASED, (), {}),
        ("kubernetes", {}, BY_HAND, (), {}),
        ("kubernetes", {}, ETCD, (), {}),
        ("etcd", {}, RELEASED, (), {WATCH: "5s", COUNT: "10000"}),
        ("etcd", {}, KUBERNETES, ("profile",), {}),
    ],
)
def test_promote_writes_the_values_that_the_own_profile_does_not_give(
    profile: str,
    written: dict[str, str],
    staging: dict[str, str],
    exceptions: tuple[str, ...],
    changes: config_changes.ConfigChanges,
) -> None:
    now = parse_draft({"settings": written}, files=FakeFiles(), secrets=frozenset())
    assert config_changes.settings_changes(now, staging, exceptions, profile) == changes
