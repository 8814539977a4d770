"""The files of a member match each other, and their digests change if necessary."""

import configparser
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd import paths
from etcd_cluster.etcd.files import (
    CHECKS,
    ETCDCTL,
    GUARD,
    HERE,
    STOP,
    UNIT,
    restart_digest,
    settings_digest,
    settings_files,
)
from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import Version

V3_6 = Version.parse("3.6.16")
MEMBER = Member(name="m1", address="192.0.2.11")
PLAIN = settings_files(Settings(), MEMBER, V3_6)
TRUST = {"peer-ca.crt": "one", "client-ca.crt": "two"}


def unit(key: str) -> list[str]:
    return re.findall(rf"^{key}=(.*)$", PLAIN[UNIT], re.MULTILINE)


def test_the_unit_starts_etcd_with_the_installed_files() -> None:
    assert unit("ExecStart") == [f"{paths.BIN}/etcd --config-file {paths.CONFIG_FILE}"]
    assert unit("ExecStartPre") == [f"{paths.CURRENT}/settings/{GUARD}"]
    assert unit("ExecStop") == [f"-{paths.CURRENT}/settings/{STOP}"]
    assert unit("RequiresMountsFor") == unit("ReadWritePaths") == [str(paths.DATA)]


def test_the_unit_has_no_time_limit_for_a_member_that_waits_for_its_peers() -> None:
    assert unit("Type") == ["notify"]
    assert (unit("TimeoutStartSec"), unit("StartLimitIntervalSec")) == (["0"], ["0"])
    assert (unit("Restart"), unit("RestartSec"), unit("LimitNOFILE")) == (["always"], ["10s"], ["65536"])


def test_the_unit_runs_etcd_as_its_own_user_without_capabilities() -> None:
    assert (unit("User"), unit("Group"), unit("CapabilityBoundingSet")) == (["etcd"], ["etcd"], [""])


def test_systemd_can_read_the_unit() -> None:
    parser = configparser.ConfigParser(strict=False, interpolation=None)
    parser.optionxform = str  # type: ignore[assignment,method-assign]
    parser.read_string(PLAIN[UNIT])
    assert parser.sections() == ["Unit", "Service", "Install"]


def test_the_scripts_of_the_unit_use_the_paths_of_a_host() -> None:
    assert f"${{1:-{paths.IDENTITY}}}" in PLAIN[GUARD]
    assert f"${{2:-{paths.DATA}}}" in PLAIN[GUARD]
    assert f"${{1:-{paths.DATA}}}" in PLAIN[STOP]


def test_all_check_scripts_exist() -> None:
    assert set(CHECKS) - {"lib"} == {
        "status",
        "members",
        "health",
        "alarms",
        "get",
        "delete",
        "compact",
        "defrag",
        "snapshot",
    }
    for name in CHECKS:
        assert PLAIN[f"check/{name}"].startswith("#!") == (name != "lib")


# Like etcd, it locks its database until the database is closed, and runs on for a short time.
CLOSES_LATE = """
exec 9<"$0/member/snap/db" && flock 9
trap 'sleep 0.3; touch "$0/closed"; flock --unlock 9' TERM
echo running
while :; do sleep 0.1; done
"""


def stopped(data: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    given = {"PATH": os.environ["PATH"], **environment}
    return subprocess.run([HERE / "stop.sh", data], env=given, capture_output=True, text=True, check=False, timeout=10)


def test_etcd_is_killed_only_after_its_data_are_closed(tmp_path: Path) -> None:
    (tmp_path / "member/snap").mkdir(parents=True)
    (tmp_path / "member/snap/db").touch()
    argv = ["env", "--default-signal=HUP", "bash", "-c", CLOSES_LATE, tmp_path]  # nohup would pass it on as ignored
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as etcd:
        assert etcd.stdout
        assert etcd.stdout.readline() == "running\n"
        answer = stopped(tmp_path, MAINPID=str(etcd.pid))
        assert (answer.returncode, answer.stderr) == (0, "")
        assert etcd.wait(timeout=5) == -signal.SIGHUP
    assert (tmp_path / "closed").exists()


def test_nothing_is_printed_if_etcd_has_already_ended(tmp_path: Path) -> None:
    answer = stopped(tmp_path)
    assert (answer.returncode, answer.stderr) == (0, "")


def guard(identity: Path, data: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([HERE / "guard.sh", identity, data], capture_output=True, text=True, check=False, timeout=10)


def test_the_guard_allows_a_new_member_without_data(tmp_path: Path) -> None:
    assert guard(tmp_path / "identity.json", tmp_path / "data").returncode == 0


def test_the_guard_allows_a_member_with_its_data(tmp_path: Path) -> None:
    (tmp_path / "identity.json").write_text("{}")
    (tmp_path / "data/member/wal").mkdir(parents=True)
    (tmp_path / "data/member/wal/0000000000000000-0000000000000000.wal").touch()
    assert guard(tmp_path / "identity.json", tmp_path / "data").returncode == 0


@pytest.mark.parametrize("left", ["", "data", "data/member/wal"])
def test_the_guard_refuses_a_member_that_lost_its_data_and_prints_the_fix(tmp_path: Path, left: str) -> None:
    (tmp_path / "identity.json").write_text("{}")
    (tmp_path / left).mkdir(parents=True, exist_ok=True)
    answer = guard(tmp_path / "identity.json", tmp_path / "data")
    assert answer.returncode == 1
    assert "remove the member and let it join again" in answer.stderr


def test_a_digest_belongs_to_exactly_these_files() -> None:
    assert re.fullmatch("[0-9a-f]{16}", settings_digest(PLAIN))
    assert settings_digest(PLAIN) == settings_digest(dict(reversed(PLAIN.items())))
    others = [
        {**PLAIN, GUARD: "x"},
        {name: text for name, text in PLAIN.items() if name != GUARD},
        {"a": "bc", "d": ""},
    ]
    assert len({settings_digest(one) for one in [PLAIN, *others, {"ab": "c", "d": ""}]}) == 5


def test_only_files_that_etcd_reads_at_its_start_require_a_restart() -> None:
    now = restart_digest("3.6.16", PLAIN, TRUST)
    for other in (GUARD, ETCDCTL, *(f"check/{name}" for name in CHECKS)):
        assert restart_digest("3.6.16", {**PLAIN, other: "another"}, TRUST) == now
    assert restart_digest("3.6.17", PLAIN, TRUST) != now
    assert restart_digest("3.6.16", {**PLAIN, UNIT: "another"}, TRUST) != now
    assert restart_digest("3.6.16", {**PLAIN, "etcd.yml": "another"}, TRUST) != now
    assert restart_digest("3.6.16", PLAIN, {**TRUST, "peer-ca.crt": "another"}) != now
    assert restart_digest("3.6.16", PLAIN, {"peer-ca.crt": "two", "client-ca.crt": "one"}) != now
