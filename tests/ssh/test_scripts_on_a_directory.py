import shutil
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd.render import render_initial
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.ssh.script import Script
from tests.helpers.desired_states import etcd
from tests.helpers.directory import Place
from tests.helpers.forged import forged, stranger


def test_a_file_set_is_three_links_and_one_composed_file(place: Place) -> None:
    place.settings("s")
    assert place.bootstrap("one", "s").stderr == ""
    assert (place.root / "cfg/etcd.yml").read_text().startswith("settings: s\ninitial: it's new\n")
    assert (place.root / "current/bin/etcd").read_text() == "releases/1/etcd"
    assert (place.root / "ssl/server.crt").read_text() == "credentials/c/server.crt"
    asked = (place.bin / "systemctl.log").read_text().splitlines()
    assert not [line for line in asked if "start" in line and line.endswith(" etcd.service")]


def test_the_last_three_file_sets_are_kept(place: Place) -> None:
    for number in range(5):
        place.settings(f"s{number}")
        assert place.bootstrap(f"r{number}", f"s{number}").returncode == 0
    assert {path.name for path in (place.root / "revisions").iterdir()} == {"r2", "r3", "r4"}


def test_the_running_file_set_is_kept_after_many_certificate_renewals(place: Place) -> None:
    place.settings("s")
    place.bootstrap("r0", "s")
    with subprocess.Popen(["sleep", "60"], cwd=place.root / "current") as process:
        place.main.write_text(str(process.pid))
        for number in range(1, 6):
            assert place.bootstrap(f"r{number}", "s").returncode == 0
        process.kill()
    assert {path.name for path in (place.root / "revisions").iterdir()} == {"r0", "r3", "r4", "r5"}


def test_a_missing_upload_is_named_and_the_file_set_is_not_switched(place: Place) -> None:
    place.settings("s")
    place.bootstrap("one", "s")
    done = place.bootstrap("two", "s", release="2")
    assert done.returncode == 66
    assert "releases/2/etcd does not exist.\nIn the project directory, run:\n  pulumi up" in done.stderr
    assert (place.root / "current").readlink() == Path("revisions/one")


def test_a_foreign_file_is_named_and_the_file_set_is_not_switched(place: Place) -> None:
    place.settings("s")
    place.upload("cfg/etcd.yaml", "of a cluster that was installed by hand")
    done = place.bootstrap("one", "s")
    assert done.returncode == 66
    assert done.stderr == (
        f"{place.root}/cfg exists, but this program did not create it.\nMove it away, then run the command again.\n"
    )
    assert not (place.root / "current").exists()


def test_a_snapshot_needs_free_space(place: Place) -> None:
    done = place.run("snapshot", ENDPOINT="", NAME="before.db", SIZE=str(1 << 60), SECONDS_EACH="1")
    assert done.returncode == 66
    assert f"a snapshot needs {9 << 37} MiB in {place.root}/snapshots, but only " in done.stderr
    assert "old snapshots" not in done.stderr
    place.upload("snapshots/before-etcd-3.6.db", "")
    done = place.run("snapshot", ENDPOINT="", NAME="before.db", SIZE=str(1 << 60), SECONDS_EACH="1")
    assert "that directory contains old snapshots.\nDelete those that you do not need" in done.stderr


@pytest.mark.parametrize("trace", ["data/member/wal/0.wal", "identity.json"])
def test_no_member_starts_without_data_on_a_host_with_data_or_an_identity(place: Place, trace: str) -> None:
    place.settings("s")
    place.upload(trace, "x")
    for started in (place.bootstrap("one", "s"), place.start_learner("one", "s")):
        assert started.returncode == 65
        assert "has data or an identity, but had none a moment ago" in started.stderr
    assert not (place.root / "initial.yml").exists()
    assert (place.root / trace).exists()


def test_files_of_a_start_without_a_write_ahead_log_are_archived(place: Place) -> None:
    place.settings("s")
    for start in (place.start_learner, place.bootstrap):
        place.upload("data/member/snap/db", start.__name__)
        assert " data\n" not in place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout
        assert start("one", "s").stderr == ""
        [kept] = (place.root / "data").glob("left-*/snap/db")
        assert kept.read_text() == start.__name__
        shutil.rmtree(kept.parents[1])


def test_a_recorded_member_keeps_its_settings(place: Place) -> None:
    place.settings("s")
    place.bootstrap("one", "s")
    assert (
        place.run("record_member", INITIAL="initial: existing\n", IDENTITY='{"member_id": "1"}', LAST_GOOD="one").stderr
        == ""
    )
    assert (place.root / "cfg/etcd.yml").read_text().startswith("settings: s\ninitial: existing\n")
    assert (place.root / "identity.json").read_text() == '{"member_id": "1"}\n'
    assert (place.root / "proved").readlink() == Path("revisions/one")


def test_the_last_good_file_set_is_always_kept(place: Place) -> None:
    for number in range(5):
        place.settings(f"s{number}")
        assert place.bootstrap(f"r{number}", f"s{number}").returncode == 0
        if not number:
            assert place.run("mark_last_good", REVISION="r0").returncode == 0
    assert {path.name for path in (place.root / "revisions").iterdir()} == {"r0", "r2", "r3", "r4"}


def test_the_data_of_a_removed_member_are_archived(place: Place) -> None:
    place.upload("data/member/wal/0.wal", "x")
    place.upload("identity.json", "{}")
    assert place.run("archive_data").stderr == ""
    [kept] = (place.root / "data").glob("left-*/wal/0.wal")
    assert kept.read_text() == "x"
    assert not (place.root / "identity.json").exists()


@pytest.mark.needs("openssl")
@pytest.mark.parametrize("expired", ["peer", "CA"])
def test_an_expired_certificate_is_reported_if_the_member_has_no_quorum(place: Place, expired: str) -> None:
    signed_by = {"client": stranger(), "peer": stranger(expired=expired == "CA")}
    for name, plane in (("server", "client"), ("peer", "peer")):
        place.upload(f"credentials/c/{plane}-ca.crt", signed_by[plane].certificate)
        for file, text in forged(signed_by, "192.0.2.1", name, expired=name == expired).items():
            place.upload(f"credentials/c/{file}", text)
    place.settings("s")
    place.bootstrap("one", "s")
    assert " expired\n" not in place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout, "the member has never run"
    (place.root / "proved").symlink_to("revisions/one")
    place.upload("initial.yml", render_initial([etcd("m1")], etcd("m1"), state="new", token="t"))
    said = place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout
    assert parse_host(etcd("m1"), said).complaint == f"its {expired} certificate has expired"
    assert parse_host(etcd("m1"), said).expired == (expired,), "and not the server certificate"


def test_variables_from_the_login_of_root_do_not_reach_etcdctl(place: Place) -> None:
    place.settings("s")
    place.bootstrap("one", "s")
    etcdctl = place.root / "releases/1/etcdctl"
    etcdctl.write_text("#!/bin/bash\nenv | grep -i -e ^ETCDCTL_ -e _proxy=\necho asked\n")
    etcdctl.chmod(0o755)
    proxies = {"https_proxy": "http://192.0.2.9:3128", "HTTPS_PROXY": "http://192.0.2.9:3128"}
    place.environment |= {"ETCDCTL_ENDPOINTS": "https://192.0.2.9:2379", "ETCDCTL_API": "3", **proxies}
    assert place.run("etcdctl", ENDPOINT="e", ARGUMENTS="member list").stdout == "asked\n"


def test_an_incomplete_script_does_nothing(place: Place) -> None:
    text = Script("archive_data", place.values).shell_input
    place.upload("identity.json", "{}")
    path = {"PATH": f"{place.bin}:/usr/bin:/bin"}
    subprocess.run(["bash", "-s"], input=text[: text.rindex("sync")], env=path, capture_output=True, text=True)
    assert (place.root / "identity.json").exists()


def test_a_script_with_letters_of_several_bytes_is_read_to_its_end(place: Place) -> None:
    assert place.update_firewall(ENDPOINTS="größe 東京").returncode == 0
    assert (place.root / "endpoints").read_text() == "größe 東京\n"


def test_the_reason_of_the_last_crash_is_in_the_journal_lines(place: Place) -> None:
    stack = ["", "goroutine 1 [running]:", *(["main.main(0x1, {0x2, 0x3})", "\t/src/main.go:1 +0x1"] * 9)]
    failed = "etcd.service: Failed with result 'exit-code'."
    starting = "Starting etcd.service - etcd..."
    told = "\n".join(["panic: the reason", *stack, failed, starting])
    (place.bin / "journalctl").write_text(f"#!/bin/bash\ncat <<'END'\n{told}\nEND\n")
    (place.bin / "journalctl").chmod(0o755)
    said = place.run("observe", ENDPOINT="e", SECONDS_EACH="1").stdout
    assert f"panic: the reason\n{failed}\n{starting}\n" in said


def test_a_host_is_stopped_only_if_it_has_the_member_with_that_peer_url(place: Place) -> None:
    place.upload("initial.yml", render_initial([etcd("m1")], etcd("m1"), state="existing", token="t"))
    assert place.run("stop", PEER_URL=etcd("m1").peer_url).returncode == 0
    assert place.run("stop").returncode == 0
    done = place.run("stop", PEER_URL=etcd("m2").peer_url)
    assert (done.returncode, done.stderr) == (
        65,
        "the member on this host does not have the peer URL https://192.0.2.2:2380\n",
    )


def test_data_that_a_member_still_receives_count_as_received(place: Place) -> None:
    assert place.run("received").stdout == "0\n"
    place.upload("data/member/snap/db", "x" * (1 << 20))
    place.upload("data/member/snap/tmp123", "x" * (2 << 20))
    assert place.run("received").stdout == "3\n"
