"""The state has all that a lost stack file had, except its secrets."""

from functools import reduce
from typing import Any

import pytest

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.components.stack.lost_file import way_back
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import configured_values, written_values
from etcd_cluster.environments.edits import configuration_record, find_edits
from etcd_cluster.state.recorded import COMPONENT
from tests.config.edits import EXAMPLES, PLAIN, Together, with_values
from tests.helpers.program import run

SECRETS = ["ssh", "backup", "clients"]
BASES = [with_values(PLAIN, given) for given, _ in EXAMPLES]
EDITED = {
    key: with_values(base, value if isinstance(value, Together) else {key: value})
    for base, (_, edits) in zip(BASES, EXAMPLES, strict=True)
    for key, value in edits.items()
}


def with_key(config: dict[str, Any], key: tuple, value: object) -> dict[str, Any]:
    """Set a key as `pulumi config set --path` does."""
    if not key:
        return value
    first, *rest = key
    if isinstance(first, int):
        entries = list(config or [])
        return [*entries[:first], with_key((entries[first:] or [None])[0], rest, value), *entries[first + 1 :]]
    return (config or {}) | {first: with_key((config or {}).get(first), rest, value)}


def test_the_printed_keys_and_the_named_secrets_give_the_same_configuration() -> None:
    for name, config in EDITED.items():
        applied, again = configured_values(parse(config, secrets=SECRETS)), {}
        for action in way_back(applied)[-1].actions:
            if isinstance(action, SetKey):
                again = with_key(again, action.key, action.value)
        for key in written_values(applied)[1]:
            again = with_key(again, key, reduce(dict.get, key, config))
        assert find_edits(applied, configured_values(parse(again, secrets=SECRETS))) == (), name


def test_no_secret_is_printed() -> None:
    applied = configured_values(parse(EDITED["backup.password"], secrets=SECRETS))
    printed = str(way_back(applied)[-1])
    assert "backup.password" in printed
    assert not [value for value in applied.values() if value.is_secret and value.text in printed]


@pytest.mark.slow
def test_a_stack_with_a_cluster_is_not_told_to_add_a_name() -> None:
    last = {
        "name": "c",
        "cluster_id": "c1",
        "applied_configuration": configuration_record(configured_values(parse(PLAIN))),
    }
    state = {"urn::c": {"type": COMPONENT, "outputs": last}}
    with pytest.raises(AssertionError, match=r"(?s)has the cluster c, but.*etcd-cluster:members\.m1\.address"):
        run({}, {"pulumi:pulumi:readStackResourceOutputs": {"outputs": state}})
    with pytest.raises(AssertionError, match="Add this key"):
        run({})
