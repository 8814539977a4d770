"""`status` names the keys that were edited since the last `pulumi up`, and no others."""

import asyncio
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from etcd_cluster.cli.status import watch
from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import APPLIED, configuration_record
from etcd_cluster.plan.findings import verdict
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.defaults import with_defaults
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import SECRET, SIGNATURE, LastRun
from etcd_cluster.workflows.status.edits import edited_keys
from tests.components.stacks import RELEASE, S3, VIRTUAL, existing
from tests.config.fixtures import changed
from tests.helpers.desired_states import desired
from tests.helpers.program import run
from tests.walk import edges
from tests.walk.commands import STATUS, UP, command
from tests.walk.histories import add_m4, cluster
from tests.walk.hosts import Connections
from tests.walk.program.providers import run_command
from tests.walk.world import World

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1"), "backup": S3}
THEN = "2026-01-01T00:00:00Z"
WAIT = "pending configuration edits: members.m4"


def spec(change: dict[str, Any]) -> ClusterSpec:
    return parse(changed(CONFIG, change), secrets=["backup"])


def last_run(applied: ClusterSpec) -> LastRun:
    return LastRun(applied_configuration=configuration_record(configured_values(applied)))


def recorded() -> Desired:
    member = copy_with(desired(1).members[0], address=CONFIG["members"]["m1"]["address"])
    return copy_with(desired(1), members=(member,))


@pytest.mark.parametrize(
    ("change", "keys"),
    [
        ({}, ()),
        ({"settings": {"quota": "2048MiB"}, "members": {"m1": {"port": 22}}, "probe": False}, ()),
        ({"release": {"url": RELEASE["url"].replace("example.org", "mirror.example.org")}}, ()),
        ({"settings": {"quota": "3GiB"}}, ("settings.quota",)),
        ({"members": {"m1": {"rebuild": 1}}}, ("members.m1",)),
        ({"members": existing("m1", "m2", "m3")}, ("members.m2", "members.m3")),
        ({"backup": {"credentials": "ID:OTHER"}}, ("backup",)),
        ({"clients": {"app": {}}}, ("clients.app",)),
        ({"client_networks": ["192.0.2.0/24"]}, ("client_networks",)),
    ],
)
def test_only_keys_with_another_meaning_are_edits(change: dict[str, Any], keys: tuple[str, ...]) -> None:
    assert edited_keys(spec(change), last_run(spec({})), recorded()) == keys


@pytest.mark.parametrize("record", ["", json.dumps({"version": "0.0.1", "digests": {"ssh": "other"}})])
def test_after_a_run_of_another_version_only_what_every_version_records_is_compared(record: str) -> None:
    history = {"release": {THEN: "3.6.16-ab"}, "settings.quota": {THEN: "3GiB"}}
    same = spec({"settings": {"quota": "3GiB"}, "profile": "kubernetes"})
    last = LastRun(applied_configuration=record, healthy_since=history)
    assert edited_keys(same, last, recorded()) == edited_keys(same, replace(last, healthy_since={}), recorded()) == ()
    release = {key: value.replace("3.6.16", "3.6.18") for key, value in RELEASE.items()}
    edited = spec({"members": existing("m1", "m2", "m3"), "release": release})
    assert edited_keys(edited, last, recorded()) == ("members.m2", "members.m3", "release", "settings.quota")


def test_keys_of_other_providers_do_not_hide_the_configuration() -> None:
    printed = {f"etcd-cluster:{key}": {"value": json.dumps(CONFIG[key])} for key in ("release", "members")}
    printed |= {"etcd-cluster:name": {"value": "c"}, "aws:region": {"value": "north"}}
    assert list(current_config.parse_spec(json.dumps(printed), "c").members) == ["m1"]


@pytest.mark.slow
def test_the_program_records_as_a_secret_what_another_process_finds_unedited() -> None:
    vm = {"kind": "libvirt", "hypervisor": "hv", "address": "192.0.2.11", "mac": "52:54:00:00:00:11"}
    config = VIRTUAL | {"members": existing("m1", "m2") | {"m3": vm}, "probe": False}
    config |= {"clients": {"app": {}}, "preflight": {"skip": ["clock", "memory"]}}
    output = run(config)["c component"].outputs[APPLIED]
    assert output == {
        SIGNATURE: SECRET,
        "value": last_run(with_defaults(parse(config), LastRun(), ())).applied_configuration,
    }


@pytest.fixture
def edited(tmp_path: Path) -> Iterator[World]:
    with edges.simulated(tmp_path):
        world = cluster()
        add_m4(world)
        yield world


def test_table_json_and_page_have_the_edits_until_they_are_applied(edited: World, tmp_path: Path) -> None:
    table = command(edited, "status", "--html", "page.html")
    assert table.code == 0
    for text in (table.message, (tmp_path / "page.html").read_text()):
        assert WAIT in text
        assert "nothing to change" not in text
        assert "matches the configuration" not in text
    assert json.loads(run_command(*STATUS, "--stack", "s").text)["edits"] == ["members.m4"]
    command(edited, *UP)
    assert command(edited, "status").message.endswith("plan: nothing to change")


def test_strict_fails_while_an_edit_waits_or_the_configuration_cannot_be_read(
    edited: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(verdict, "findings", lambda *_: ())  # so no other warning is the reason
    assert command(edited, "status", "--strict").code == 4
    command(edited, *UP)
    assert command(edited, "status", "--strict").code == 0
    with monkeypatch.context() as patch:
        patch.setattr(current_config, "run_pulumi", lambda *_, **__: CompletedProcess([], 255, "", "line 7: a tab"))
        assert (command(edited, "status").code, command(edited, "status", "--strict").code) == (0, 4)


def test_a_repair_is_still_shown_beside_the_edits(edited: World) -> None:
    edited.machines["m3"].stop()
    table = command(edited, "status")
    assert (table.code, "plan: start m3" in table.message, WAIT in table.message) == (4, True, True)


@pytest.mark.usefixtures("edited")
def test_the_first_table_of_watch_has_the_edits(monkeypatch: pytest.MonkeyPatch) -> None:
    def end(_: str) -> None:
        raise EOFError

    monkeypatch.setattr(watch, "_write_now", end)
    view = watch.StatusView(export.read_desired("s"), "s")
    with pytest.raises(EOFError):
        asyncio.run(view.refresh_until_other_hosts(Connections(edges.runs[-1], view.desired.members)))
    assert WAIT in view.table


def test_plan_does_not_say_nothing_to_change_while_an_edit_waits(edited: World) -> None:
    printed = command(edited, "plan").message
    assert (WAIT in printed, "nothing to change" in printed) == (True, False)
    assert json.loads(run_command("plan", "--json", "--stack", "s").text)["edits"] == ["members.m4"]


def test_status_names_a_mistyped_key_before_it_advises_up(edited: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(current_config, "read_valid_spec", lambda *_: spec({"settings": {"qouta": "4GiB"}}))
    assert "settings.qouta" in command(edited, "status").message
    edited.machines["m3"].stop()
    [advice] = json.loads(run_command(*STATUS, "--stack", "s").text)["verdict"]["fix"]
    assert advice["actions"][0]["action"] == "revert_keys"


@pytest.mark.parametrize("verb", ["status", "plan"])
def test_a_configuration_that_cannot_be_read_is_not_taken_as_unchanged(
    edited: World, monkeypatch: pytest.MonkeyPatch, verb: str
) -> None:
    monkeypatch.setattr(current_config, "run_pulumi", lambda *_, **__: CompletedProcess([], 255, "", "line 7: a tab"))
    printed = command(edited, verb).message
    assert "edits were not checked, because the configuration of s cannot be read: line 7: a tab" in printed
    assert "nothing to change" not in printed
