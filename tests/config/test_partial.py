"""Validation rules run on the valid parts of a configuration."""

import pytest

from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.partial import apply_rule, parse_draft


def draft_with(ports: dict):
    return parse_draft({"ports": ports}, files=LocalFiles(), secrets=frozenset())


def test_a_rule_that_reads_an_invalid_value_runs_without_its_section() -> None:
    def rule(draft):
        return [draft.ports.client if draft.ports else "no section"]

    assert apply_rule(rule, draft_with({"client": 1234})) == [1234]
    assert apply_rule(rule, draft_with({"client": "many"})) == ["no section"]


@pytest.mark.parametrize("ports", [{"client": 1234}, {"client": "many"}])
def test_a_mistake_in_a_rule_does_not_switch_the_rule_off(ports: dict) -> None:
    with pytest.raises(AttributeError, match="cleint"):
        apply_rule(lambda draft: [draft.ports.cleint] if draft.ports else [], draft_with(ports))
