"""`give-back` on a directory. The former etcd is that of another stack, which needs no root."""

import fcntl
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.helpers.directory import Place

IDENTITY = '{"token": "new"}'
# The script reads the metrics with `timeout 5 bash`.
TIMEOUT = """[[ "$2" == bash ]] || exec /usr/bin/timeout "$@"
echo 'etcd_cluster_version{cluster_version="3.6"} 1'"""


def write_program(path: Path, text: str) -> None:
    path.write_text(f"#!/bin/bash\n{text}\n")
    path.chmod(0o755)


@pytest.fixture
def taken(place: Place) -> Iterator[Place]:
    place.settings("s")
    for name in ("theirs", "ours"):
        place.bootstrap(name, "s")
    (place.root / "current/ssl").unlink()
    (place.root / "current/ssl").symlink_to("../../credentials/c-former")
    for name in ("credentials/c-former/server.crt", "former/identity.json", "former/initial.yml"):
        place.upload(name, "former")
    place.upload("credentials/c-former/.sums", f"{'0' * 64}  server.crt\n")
    place.upload("identity.json", IDENTITY)
    place.upload("former/stage", "taken new\n")
    write_program(place.bin / "timeout", TIMEOUT)
    with subprocess.Popen(["sleep", "60"], cwd=place.root / "revisions/theirs") as process:
        place.main.write_text(str(process.pid))
        yield place
        process.kill()


def give_back(
    place: Place, former_answer: str, needs: str = "/", member_list: str = "echo m1, false", quota: str = "0"
) -> subprocess.CompletedProcess[str]:
    etcdctl = f'case "$*" in *--cert=1*) {former_answer} ;; *"member list"*) {member_list} ;; esac'
    write_program(place.root / "releases/1/etcdctl", etcdctl)
    any_value = dict.fromkeys(("ENDPOINT", "CLIENT_CA", "TOOLS_CRT", "TOOLS_KEY", "METRICS_PORT"), "1")
    former = {"STARTER": "stack", "FORMER_REVISION": "theirs", "PROGRAM": "/bin/sh", "MINOR": "3.6", "NEEDS": needs}
    former["QUOTA"] = quota
    return place.run(
        "adoption_by_hand", **any_value, **former, TOKEN="new", DISK="", START_SECONDS="0", SECONDS_EACH="30"
    )


def owner(place: Place) -> tuple[str, str, bool]:
    root = place.root
    return (root / "current").readlink().name, (root / "identity.json").read_text(), (root / "former").exists()


@pytest.mark.parametrize("answer", ["true", "echo etcdserver: permission denied >&2; false"])
def test_a_former_etcd_that_serves_keeps_the_member(taken: Place, answer: str) -> None:
    assert give_back(taken, answer).returncode == 0
    assert owner(taken) == ("theirs", "former", False)


def test_the_member_runs_again_if_the_former_etcd_does_not_serve(taken: Place) -> None:
    done = give_back(taken, "false")
    assert (done.returncode, "runs with this program again" in done.stdout) == (1, True), done
    assert owner(taken) == ("ours", IDENTITY, True)
    assert (taken.root / "former/stage").read_text() == "taken new\n"


def test_no_member_stops_if_the_former_etcd_lacks_a_file(taken: Place) -> None:
    done = give_back(taken, "true", needs="/\n/deleted/server.key")
    assert (done.returncode, "do not exist: /deleted/server.key." in done.stdout) == (3, True)
    assert owner(taken) == ("ours", IDENTITY, True)


def test_no_member_stops_without_the_member_list_unless_it_has_no_leader(taken: Place) -> None:
    done = give_back(taken, "true", member_list="false")
    assert (done.returncode, "the other members were not checked" in done.stdout) == (3, True)
    assert owner(taken) == ("ours", IDENTITY, True)
    write_program(taken.bin / "timeout", f"{TIMEOUT}; echo etcd_server_has_leader 0")
    assert give_back(taken, "true", member_list="false").returncode == 0


@pytest.mark.parametrize(("quota", "code"), [("0", 3), (str(3 << 30), 3), (str(4 << 30), 0), ("-1", 0)])
def test_no_member_is_given_back_with_a_database_above_the_former_quota(taken: Place, quota: str, code: int) -> None:
    write_program(taken.bin / "timeout", f"{TIMEOUT}; echo etcd_mvcc_db_total_size_in_bytes 3.221225472e+09")
    done = give_back(taken, "true", quota=quota)
    assert (done.returncode, "the database has 3072 MiB" in done.stdout) == (code, bool(code)), done
    assert owner(taken)[0] == ("ours" if code else "theirs")


def test_no_member_stops_while_a_run_has_locked_the_host(taken: Place, tmp_path: Path) -> None:
    (tmp_path / "held").write_text("a rollout\n")
    with (tmp_path / "held").open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        done = give_back(taken, "true")
    assert (done.returncode, "locked by a rollout." in done.stdout) == (75, True)
    assert owner(taken) == ("ours", IDENTITY, True)
