"""Scripts find force-new-cluster in each file that etcd's next start reads, and start nothing then."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.advice.actions import OnHost
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.state.observed import Observation, ObservedHost
from tests.helpers.desired_states import etcd
from tests.helpers.directory import CLUSTER_FILES, Place

OPTION = "force-new-cluster: true\n"
FILE_SET = {"REVISION": "one", "SETTINGS": "s", "CREDENTIALS": "c", "RELEASE": "1", "RESTART": "r"}
INITIAL = "initial-cluster-state: new\ninitial-cluster-token: t\ninitial-cluster: m1=x"


@pytest.fixture
def place(tmp_path: Path) -> Place:
    made = Place(tmp_path)
    made.settings("s")
    assert made.run("bootstrap", INITIAL=INITIAL, **FILE_SET, **CLUSTER_FILES).returncode == 0
    return made


def append(place: Place, name: str, text: str) -> str:
    file = place.root.parent / name
    file.parent.mkdir(exist_ok=True)
    with file.open("a") as opened:
        opened.write(text)
    return str(file)


def observed(place: Place) -> ObservedHost:
    done = place.run("observe", ENDPOINT="", SECONDS_EACH="1", CLIENT="a:1", PEER="a:2")
    host = parse_host(etcd("m1"), done.stdout)
    assert isinstance(host, ObservedHost), done.stderr
    return host


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("opt/cfg/etcd.yml", OPTION),
        ("opt/cfg/etcd.yml", '"Force-New-Cluster" : yes\n'),
        ("opt/current/settings/etcd.yml", OPTION),
        ("opt/initial.yml", OPTION),
        ("etcd.service", "ExecStart=/bin/etcd --force-new-cluster\n"),
        ("etcd.service.d/repair.conf", "ExecStart=/bin/etcd \\\n  --force-new-cluster=true --name m1\n"),
        ("etcd.service.d/revision.conf", 'Environment="ETCD_FORCE_NEW_CLUSTER=1"\n'),
        ("service.d/all.conf", "Environment=ETCD_FORCE_NEW_CLUSTER=true\n"),
    ],
)
def test_the_option_is_found(place: Place, name: str, text: str) -> None:
    file = append(place, name, text)
    assert observed(place).forcing_files == (file,)


@pytest.mark.parametrize("setting", ["EnvironmentFile=-", "ExecStart=/bin/etcd --config-file "])
def test_the_option_is_found_in_a_file_that_a_drop_in_names(place: Place, setting: str) -> None:
    file = append(place, "other", "ETCD_FORCE_NEW_CLUSTER=true\n")
    append(place, "etcd.service.d/repair.conf", f"{setting}{file}\n")
    assert observed(place).forcing_files == (file,)


@pytest.mark.parametrize("text", [f"# {OPTION}", f"  #{OPTION}", "force-new-cluster: false\n"])
def test_a_disabled_option_is_accepted(place: Place, text: str) -> None:
    append(place, "opt/cfg/etcd.yml", text)
    assert observed(place).forcing_files == ()


def test_the_printed_fix_restores_the_file(place: Place) -> None:
    before = (place.root / "cfg/etcd.yml").read_text()
    append(place, "opt/cfg/etcd.yml", OPTION)
    refusal = refuse_forced_cluster(Observation(hosts=(observed(place),)))
    assert refusal
    remove = refusal.fix[0].actions[0]
    assert isinstance(remove, OnHost)
    subprocess.run(["bash", "-c", remove.command], check=True)
    assert (place.root / "cfg/etcd.yml").read_text() == before


@pytest.mark.parametrize(
    "script",
    ["start", "await_serving", "start_learner", "switch_file_set", "rollback", "reboot", "finish_abort"],
)
def test_no_script_starts_or_stops_etcd_with_the_option(place: Place, script: str) -> None:
    file = append(place, "etcd.service.d/repair.conf", "ExecStart=/bin/etcd --force-new-cluster\n")
    place.upload("restore/undo/state", "returned\n")
    done = place.run(script, INITIAL=INITIAL, RESTARTED="yes", **FILE_SET)
    assert f"{file} sets force-new-cluster" in done.stderr
    verbs = {line.split()[0] for line in (place.bin / "systemctl.log").read_text().splitlines()}
    assert verbs.isdisjoint({"start", "restart", "stop", "reboot"})


def test_a_snapshot_of_a_member_without_quorum_does_not_restart_it_with_the_option(place: Place) -> None:
    append(place, "opt/cfg/etcd.yml", OPTION)
    for name in ("wal/0.wal", "snap/db"):
        place.upload(f"data/member/{name}", "x")
    systemctl = '[[ "$*" != *ActiveState* ]] || echo activating; echo "$*" >>"$0.log"'
    for name, text in {"systemctl": systemctl, "unshare": ""}.items():
        (place.bin / name).write_text(f"#!/bin/bash\n{text}\n")
        (place.bin / name).chmod(0o755)
    assert "sets force-new-cluster" in place.run("rescue_snapshot", NAME="m1", SECONDS_EACH="1").stderr
    assert "stop etcd.service" not in (place.bin / "systemctl.log").read_text()
