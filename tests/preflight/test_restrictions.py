"""What a container can forbid: the sandboxes of units, and writes to /etc/hosts."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.evaluate import all_findings, blocking_errors
from etcd_cluster.preflight.facts import GatheredFacts, parse_failed_sandboxes
from etcd_cluster.preflight.gather import UNIT_FILE
from etcd_cluster.preflight.sandboxes import sandbox_settings, unknown_settings
from etcd_cluster.state.desired import Desired
from tests.helpers.host_facts import bad, facts, look, wanted


def tried(printed: str, *more_facts: str) -> GatheredFacts:
    return copy_with(look(*more_facts), failed_sandboxes={"m1": parse_failed_sandboxes(printed)})


def blocking_checks(gathered: GatheredFacts, desired: Desired) -> list[str]:
    return [
        one.check for one in blocking_errors(all_findings(desired, gathered), desired, gathered, set(desired.names))
    ]


def test_the_trial_has_the_protections_of_the_unit_and_needs_no_installation() -> None:
    unit = UNIT_FILE.read_text()
    settings = sandbox_settings(unit)
    protections = {line for line in unit.splitlines() if line.startswith(("Pr", "Restrict", "SystemCall"))}
    assert {"PrivateUsers=yes", *protections} <= set(settings)
    assert [setting for setting in settings if "etcd" in setting or "RemoveIPC" in setting] == []


def test_an_older_systemd_gets_only_its_own_settings() -> None:
    assert unknown_settings(245) == ["ProtectProc"]
    assert unknown_settings(247) == []


@pytest.mark.parametrize(
    ("printed", "level", "text"),
    [
        ("member trial 217 Job failed.", "error", "etcd.service does not start: systemd cannot set up the user"),
        ("member trial 228 Job failed.", "error", "its trial failed (status 228)"),
        ("member trial 0 Unknown assignment", "warning", "was not checked: Unknown assignment"),
        ("copy trial 226 Job failed.", "warning", "(status 226). Drills need it"),
        ("copy trial 1 no network namespaces", "warning", "does not start: no network namespaces"),
        ("copy trial 0", "warning", "was not checked: its trial was killed"),
    ],
)
def test_only_a_sandbox_in_which_etcd_cannot_start_is_an_error(printed: str, level: str, text: str) -> None:
    [finding] = bad(tried(printed))
    assert (finding.check, finding.level) == ("sandbox", level)
    assert text in finding.found
    assert "journalctl -u trial" in finding.fix


def test_restrictions_stop_a_new_cluster_but_no_adoption() -> None:
    gathered = tried("member trial 217", "read_only_hosts yes")
    assert blocking_checks(gathered, wanted()) == ["system", "sandbox"]
    assert blocking_checks(gathered, copy_with(wanted(), adopt="a1")) == []


@pytest.mark.parametrize("member", ["m1", "m2"])
@pytest.mark.parametrize("sign", ["ours 7", "mark identity.json"])
def test_restrictions_are_warnings_in_a_cluster_that_runs_or_has_run(member: str, sign: str) -> None:
    gathered = tried("member trial 217")
    gathered = copy_with(gathered, hosts=gathered.hosts | {member: facts(member, sign, "read_only_hosts yes")})
    assert [finding.level for finding in bad(gathered)] == ["warning", "warning"]
