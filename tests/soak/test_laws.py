"""What a walk takes for a broken law."""

from pathlib import Path

from tests.soak.client import Write, unannounced
from tests.soak.hosts import contents
from tests.soak.site import UP, Outcome

PREVIOUS, RESTORED = 1, 2  # cluster IDs
WRITES = [Write(f"soak/{revision}", 0, PREVIOUS, revision) for revision in (5, 6, 7)]
SAID = "What is lost: all changes after revision 6. m1 was at revision 7"


def test_only_the_writes_that_a_restore_has_named_may_be_lost() -> None:
    assert unannounced(WRITES, {"soak/5", "soak/6"}, RESTORED, SAID) == []
    assert unannounced(WRITES, {"soak/5"}, RESTORED, SAID) == [WRITES[1]]
    assert unannounced(WRITES, {"soak/5", "soak/6"}, RESTORED, "") == [WRITES[2]]


def test_a_restore_that_was_given_up_may_lose_nothing() -> None:
    assert unannounced(WRITES, {"soak/5", "soak/6"}, PREVIOUS, SAID) == [WRITES[2]]


def test_a_changed_key_is_seen_but_not_what_etcd_writes(tmp_path: Path) -> None:
    (tmp_path / "data/member").mkdir(parents=True)
    (tmp_path / "client.key").write_text("previous")
    before = contents([tmp_path])
    (tmp_path / "data/member/db").write_text("more")
    assert contents([tmp_path]) == before
    (tmp_path / "client.key").write_text("latest")
    assert contents([tmp_path]) != before


def test_up_may_have_changed_resources_before_a_refusal_but_not_on_hosts_of_another_stack() -> None:
    summary = "\nResources:\n    ~ 3 updated\n    97 unchanged\n"
    assert Outcome(UP, 1, "pulumi up was refused: no quorum", "").changed_nothing
    assert not Outcome(UP, 1, f"pulumi up was refused: no quorum{summary}", "").changed_nothing
    assert Outcome(UP, 1, f"Cause: a cluster that another stack bootstrapped{summary}", "").changed_nothing
