"""The typed records of a stack: both sources give the same, and no key of another release is an error."""

import json

from etcd_cluster.state.recorded import (
    COMMAND,
    LOCAL_COMMAND,
    SECRET,
    SIGNATURE,
    LastRun,
    RecordedInput,
    RolloutOutput,
    engine_resources,
    exported_resources,
    rollout_output,
)

ROLLOUT, BOOTSTRAP = (f"urn:pulumi:s::p::{COMMAND}c-{name}" for name in ("rollout", "bootstrap"))
PRINTED = '{"cluster_id": "a1", "members": {"m1": "b2"}, "waiting": []}'


def exported(urn: str, stdout: object) -> dict:
    resource = {"urn": urn, "type": LOCAL_COMMAND, "outputs": {"stdout": stdout}, "of a later Pulumi": True}
    return {"deployment": {"resources": [resource]}}


def test_the_engine_and_an_export_give_the_same_output() -> None:
    from_engine = engine_resources({ROLLOUT: {"type": LOCAL_COMMAND, "outputs": {"stdout": PRINTED}}})
    from_export = exported_resources(exported(ROLLOUT, {SIGNATURE: SECRET, "plaintext": json.dumps(PRINTED)}))
    assert rollout_output(from_engine, "c") == rollout_output(from_export, "c")
    assert rollout_output(from_engine, "c").as_json() == PRINTED


def test_a_secret_without_its_passphrase_is_missing() -> None:
    [resource] = exported_resources(exported(ROLLOUT, {SIGNATURE: SECRET, "ciphertext": "v1:abc"}))
    assert resource.stdout == ""


def test_the_bootstrap_has_the_id_until_a_rollout_has_ended() -> None:
    resources = exported_resources(exported(BOOTSTRAP, '{"cluster_id": "a1"}'))
    assert rollout_output(resources, "c").cluster_id == "a1"
    assert rollout_output(resources, "other").cluster_id == ""


def test_unknown_keys_are_ignored_and_missing_ones_have_defaults() -> None:
    assert LastRun.parse({"cluster_id": "a1", "of a user": [1]}) == LastRun(cluster_id="a1")
    assert RolloutOutput.parse('{"later": 1}') == RolloutOutput.parse("no JSON") == RolloutOutput()
    [member] = RecordedInput.parse('{"later": 1, "members": [{"name": "m1", "later": 2}]}').members
    assert member.name == "m1"
