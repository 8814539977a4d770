"""Each key of the schema declares what its edit does, and the program does just that."""

import json
import subprocess
import sys
from typing import Any

import pytest

from etcd_cluster.etcd.effects import Effect
from tests.config.edits import DECLARED, EXAMPLES, IDLE_EXAMPLES, PLAIN, Together, with_values
from tests.helpers.program import PROJECT
from tests.helpers.wrapping import one_line

# These keys act only with real files, hosts or another stack. Each has the test that edits it.
ELSEWHERE = {
    "release.directory": "engine/rollout/test_config_edits.py",
    "release.archive": "engine/rollout/test_config_edits.py",
    "release.delivery": "engine/create/test_release_sources.py",
    "backup.restic.archive": "engine/rollout/test_config_edits.py",
    "backup.restic.delivery": "components/members/test_backups.py",
    "certificates.authority.company_folder": "components/pki/test_company.py",
    "certificates.copied": "components/pki/test_client_copies.py",
    "limits.quiet": "engine/rotation/test_ca_rotation.py",
    "probe": "engine/running/test_status_and_preview.py",
    "promotion.healthy_for": "engine/rollout/test_config_edits.py",
    "promotion.except": "engine/rollout/test_config_edits.py",
    "promotion.override": "engine/program/test_environments.py",
    "adopt_without": "engine/adoption/test_adoption_gateway_and_names.py",
    "adopted_certificates": "engine/adoption/test_adoption.py",
}
# These change where a host gets a file from, but its checksum stays the same.
SAME_FILES = {"release.url", "backup.restic.url"}
EDITED = [key for _, edits in EXAMPLES for key in edits]


def test_each_key_declares_one_effect() -> None:
    assert [key for key, effects in DECLARED.items() if len(effects) != 1] == []


def test_each_key_has_an_example_of_an_edit() -> None:
    assert sorted([*EDITED, *ELSEWHERE]) == sorted(DECLARED)
    texts = {key: (PROJECT / "tests" / file).read_text() for key, file in ELSEWHERE.items()}
    assert [key for key in texts if key.rpartition(".")[2] not in texts[key]] == []


def observed_edits(given: dict[str, Any], edits: dict[str, Any]) -> dict[str, dict[str, Any]]:
    config = with_values(PLAIN, given)
    edited = {"nothing": config}
    for key, value in edits.items():
        edited[key] = with_values(config, value if isinstance(value, Together) else {key: value})
    command = [sys.executable, "-m", "tests.components.edited_runs"]
    done = subprocess.run(
        command, input=json.dumps([config, *edited.values()]), capture_output=True, text=True, cwd=PROJECT
    )
    assert done.returncode == 0, done.stderr
    return dict(zip(edited, map(json.loads, done.stdout.splitlines()), strict=True))


def fitting_effects(key: str, seen: dict[str, Any]) -> set[Effect]:
    """None for an edit that changes nothing and says nothing, or that rebuilds a member without a caution."""
    if error := seen.get("error"):
        is_refusal = key.rpartition(".")[2] in error and "Pulumi.test.yaml has" not in error
        return {Effect.FIXED} if is_refusal else set()
    if seen["rebuilds"] != ("join again without their data" in one_line(seen["says"])):
        return set()
    most = {"rebuilds": Effect.REBUILD, "replaces_vm": Effect.NEW_VM, "restarts": Effect.RESTART}
    for sign, effect in (most | {"switches_files": Effect.LIVE}).items():
        if seen[sign]:
            return {effect}
    if seen["changes"]:
        return {Effect.LIVE, Effect.RUNS}
    return {Effect.RUNS} if seen["says"] else set()


def is_visible_on_a_host_that_missed_it(key: str, seen: dict[str, Any]) -> bool:
    """The plan compares the file set, and `status` the digest of the setup. That changes only with `install`."""
    if "error" in seen or key in SAME_FILES:
        return True
    if seen["has_several_setups"] or (seen["changes_setup"] and not seen["installs"]):
        return False
    return not seen["installs"] or seen["switches_files"] or seen["changes_setup"]


def says_no_effect(key: str, seen: dict[str, Any]) -> bool:
    notes = [note for note in seen.get("says", "").splitlines() if "no effect" in note.lower()]
    return any(part in note for note in notes for part in key.split(".")[:3] if part != "x")


@pytest.mark.slow
@pytest.mark.parametrize(("given", "edits"), IDLE_EXAMPLES, ids=["hosts", "VMs"])
def test_the_preview_says_why_an_edit_has_no_effect(given: dict[str, Any], edits: dict[str, Any]) -> None:
    seen = observed_edits(given, edits)
    assert {key: seen[key] for key in edits if not says_no_effect(key, seen[key])} == {}
    assert [key for key in edits if "check this before" in seen[key]["says"]] == []


@pytest.mark.slow
@pytest.mark.parametrize(("given", "edits"), EXAMPLES, ids=["hosts", "backups", "clients", "kubeadm", "gateway", "VMs"])
def test_each_edit_has_its_declared_effect_and_is_predicted(given: dict[str, Any], edits: dict[str, Any]) -> None:
    seen = observed_edits(given, edits)
    assert not any(seen["nothing"].values())
    assert {key: seen[key] for key in edits if DECLARED[key][0] not in fitting_effects(key, seen[key])} == {}
    assert [key for key in edits if says_no_effect(key, seen[key])] == []
    assert {key: wrong for key in edits if (wrong := seen[key].get("mispredicted"))} == {}
    assert [key for key in edits if not is_visible_on_a_host_that_missed_it(key, seen[key])] == []
