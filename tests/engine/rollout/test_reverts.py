"""A change that stops members after its rollout can be reverted, and a paused one reaches no further member."""

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, Machines, lab
from tests.engine.helpers.members import etcdctl, ids, voters, wait_until
from tests.engine.helpers.releases import LAST, release
from tests.engine.helpers.screens import shown, status
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NAMES = ("m1", "m2", "m3")
SETTINGS = {"heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election
# etcd no longer starts with the release or settings that /etc/crashes names.
CRASH = """
readlink -f /opt/etcd/current/{part} >/etc/crashes
cat >/etc/crash.sh <<'END'
readlink -f /opt/etcd/current/bin /opt/etcd/current/settings | grep -qxFf /etc/crashes || exit 0
echo 'panic: runtime error: invalid memory address or nil pointer dereference'
exit 2
END
mkdir -p /run/systemd/system/etcd.service.d
printf '[Service]\\nExecStartPre=/bin/sh /etc/crash.sh\\n' >/run/systemd/system/etcd.service.d/crash.conf
systemctl daemon-reload
systemctl kill --signal=KILL etcd
"""
START = "systemctl start --no-block etcd"
# etcd does not start with this heartbeat interval.
REJECT = """
mkdir -p /run/systemd/system/etcd.service.d
cat >/run/systemd/system/etcd.service.d/reject.conf <<'END'
[Service]
ExecStartPre=+/bin/sh -c "! grep -qx heartbeat-interval:.150 /opt/etcd/current/cfg/etcd.yml"
END
systemctl daemon-reload
"""


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("test", settings=SETTINGS, allow=["no_backups"])
    stack = Stack("reverts", tmp_path_factory.mktemp("reverts"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    etcdctl(machines, "m1", "put kept always")
    yield stack
    stack.forget()


def other_build(folder: Path) -> dict[str, str]:
    """Return a release with the same minor version, and another etcd binary."""
    shutil.copytree(PROJECT / ".cache/release" / VERSION, folder / "build")
    with (folder / "build/etcd").open("ab") as binary:
        binary.write(b"\0")
    subprocess.run("sha256sum etcd etcdctl etcdutl >SHA256SUMS", shell=True, cwd=folder / "build", check=True)  # noqa: S602
    return {"version": VERSION, "directory": str(folder / "build")}


def assert_healthy(stack: Stack, machines: Machines) -> None:
    stack.operation("status")
    assert voters(machines) == list(NAMES)
    assert machines.run("m1", "etcdctl get kept --print-value-only") == "always\n"


@pytest.mark.parametrize("crashing", [NAMES[1:], NAMES], ids=["two", "three"])
@pytest.mark.parametrize("key", ["settings", "release"])
def test_one_run_reverts_a_change_without_quorum(
    cluster: Stack, machines: Machines, tmp_path: Path, key: str, crashing: tuple[str, ...]
) -> None:
    before, identity = {"settings": SETTINGS, "release": release(VERSION)}, ids(machines)
    cluster.configure({key: other_build(tmp_path) if key == "release" else SETTINGS | {"snapshot_count": 77}})
    cluster.up()
    for name in crashing:
        machines.run(name, CRASH.format(part="bin" if key == "release" else "settings"))
    wait_until("status suspects the change", lambda: "needs no quorum" in one_line(status(cluster)))
    earlier, revert, _ = one_line(status(cluster)).partition(f"restore the previous `{key}` in the configuration")
    assert (bool(revert), "etcd-cluster restore" in earlier) == (True, False)

    cluster.configure(before)
    assert "(no quorum)" in one_line(cluster.pulumi("up", "--yes"))
    assert ids(machines) == identity
    for name in crashing:
        machines.run(name, "rm -r /run/systemd/system/etcd.service.d && systemctl daemon-reload")
    assert_healthy(cluster, machines)


def test_a_revert_reaches_members_that_were_stopped_after_they_had_crashed(cluster: Stack, machines: Machines) -> None:
    cluster.configure({"settings": SETTINGS | {"snapshot_count": 78}})
    cluster.up()
    for name in NAMES:
        machines.run(name, CRASH.format(part="settings"))
    for name in NAMES:
        wait_until("etcd restarts", lambda name=name: machines.run(name, "systemctl show etcd -P NRestarts") != "0\n")
        machines.run(name, "systemctl stop etcd")
    cluster.configure({"settings": SETTINGS})
    cluster.up()
    for name in NAMES:
        machines.run(name, "rm -r /run/systemd/system/etcd.service.d && systemctl daemon-reload")
    assert_healthy(cluster, machines)


def test_a_shrink_to_a_member_without_data_is_refused_until_its_revert(cluster: Stack, machines: Machines) -> None:
    members = machines.config("test")["members"]
    machines.run("m1", "rm -r /opt/etcd/data/member")
    cluster.configure({"members": {"m1": members["m1"]}})
    assert "Add m2, m3 to the configuration again" in one_line(shown(cluster.failed_up()))
    cluster.configure({"members": members})
    cluster.up()
    assert_healthy(cluster, machines)


def test_members_that_were_only_stopped_keep_their_files_without_quorum(cluster: Stack, machines: Machines) -> None:
    before = [machines.run(name, "readlink /opt/etcd/current") for name in NAMES]
    cluster.configure({"settings": SETTINGS | {"heartbeat_interval": "150ms"}})
    for name in NAMES:
        machines.run(name, REJECT)
    for name in NAMES[1:]:
        machines.run(name, "systemctl stop etcd")
    refusal = one_line(shown(cluster.failed_up()))
    assert [machines.run(name, "readlink /opt/etcd/current") for name in NAMES] == before
    for name in NAMES[1:]:
        assert f"On {name}, run as root: {START}" in refusal
        machines.run(name, START)
    wait_until("the quorum is back", lambda: "3 of 3 members healthy" in cluster.attempt_operation("status").stdout)
    failure = one_line(shown(cluster.failed_up()))
    assert ("was rolled back, and is healthy again" in failure, ":." in failure) == (True, False)
    for name in NAMES:
        machines.run(name, "rm -r /run/systemd/system/etcd.service.d && systemctl daemon-reload")
    cluster.configure({"settings": SETTINGS})
    cluster.up()
    assert_healthy(cluster, machines)


def test_files_that_have_failed_do_not_keep_crashed_members_down(cluster: Stack, machines: Machines) -> None:
    cluster.configure({"settings": SETTINGS | {"heartbeat_interval": "150ms"}})
    for name in NAMES:
        machines.run(name, REJECT)
    for name in NAMES[1:]:
        machines.run(name, CRASH.format(part="bin"))
    assert "m2 was rolled back" in one_line(shown(cluster.failed_up()))
    for name in NAMES[1:]:
        machines.run(name, ": >/etc/crashes")
    wait_until("the quorum is back", lambda: "3 of 3 members healthy" in cluster.attempt_operation("status").stdout)
    for name in NAMES:
        machines.run(name, "rm -r /run/systemd/system/etcd.service.d && systemctl daemon-reload")
    cluster.configure({"settings": SETTINGS})
    cluster.up()
    assert_healthy(cluster, machines)


def test_a_revert_without_quorum_keeps_a_quota_that_the_database_needs(cluster: Stack, machines: Machines) -> None:
    for name in NAMES:
        machines.run(name, "systemctl stop etcd && truncate --size '>80M' /opt/etcd/data/member/snap/db")
    cluster.configure({"settings": SETTINGS | {"quota": "64MiB"}})
    assert "the database has 80" in one_line(shown(cluster.failed_up()))
    cluster.configure({"settings": SETTINGS})
    cluster.up()
    assert_healthy(cluster, machines)


def test_a_member_that_lost_its_data_does_not_end_a_paused_upgrade(cluster: Stack, machines: Machines) -> None:
    lab("release", LAST)
    cluster.configure({"release": release(LAST), "pause_after": 1})
    cluster.up()
    waiting = cluster.output("waiting")
    machines.run(waiting[0], "systemctl stop etcd && rm -r /opt/etcd/data/member")
    cluster.up()
    assert (cluster.output("waiting"), voters(machines)) == (waiting, list(NAMES))
    assert etcdctl(machines, waiting[0], "endpoint status")[0]["Status"]["version"] == VERSION

    cluster.configure({"release": release(VERSION), "pause_after": 0})
    cluster.up()
    assert_healthy(cluster, machines)
    members = etcdctl(machines, "m1", "endpoint status --cluster")
    assert {member["Status"]["version"] for member in members} == {VERSION}
