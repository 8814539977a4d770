"""The answer that lets a restore begin."""

import io

import pytest

from etcd_cluster.advice.errors import StoppedError
from etcd_cluster.cli.shared.consent import ask_for_consent
from etcd_cluster.common.command import Question


def answer(monkeypatch: pytest.MonkeyPatch, text: str, *, is_typed: bool) -> None:
    stdin = io.StringIO(f"{text}\n")
    stdin.isatty = lambda: is_typed
    monkeypatch.setattr("sys.stdin", stdin)
    ask_for_consent([Question("Which stack?", ["rehearsal"], ["main"])])


def test_a_person_must_type_the_stack_because_production_has_the_same_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, "rehearsal", is_typed=True)
    with pytest.raises(StoppedError, match="'main' is not rehearsal"):
        answer(monkeypatch, "main", is_typed=True)


def test_a_script_can_still_answer_with_the_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, "main", is_typed=False)
    with pytest.raises(StoppedError):
        answer(monkeypatch, "other", is_typed=False)
