import os
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest

from etcd_cluster.preflight.facts import Facts, parse_facts
from etcd_cluster.preflight.gather import ROUTE
from etcd_cluster.ssh.script import Script
from tests.helpers.directory import Place
from tests.helpers.host_facts import bad, look
from tests.helpers.minimal_host import path_without

STUBS = {
    "getent": """#!/bin/bash
exec echo "root:x:0:0::${0%/*}/home:/bin/bash"
""",
    "systemctl": '#!/bin/bash\ncase "$*" in *--version*) echo "systemd 252 (252.1)" ;; *stop*) exit 5 ;; esac\n',
    "systemd-run": """#!/bin/bash
while [[ "$1" == --* ]]; do shift; done
"$@" </dev/null &>/dev/null &
echo $! >>"$0.pid"
""",
}


@pytest.fixture
def place(tmp_path: Path) -> Iterator[Path]:
    (tmp_path / "bin").mkdir()
    for name, text in STUBS.items():
        (tmp_path / "bin" / name).write_text(text)
        (tmp_path / "bin" / name).chmod(0o755)
    started = tmp_path / "bin" / "systemd-run.pid"
    started.touch()
    yield tmp_path
    for process in started.read_text().split():
        with suppress(ProcessLookupError):
            os.kill(int(process), 15)


def asked(place: Path, *questions: str, ports: str = "1", address: str = "127.0.0.1") -> list[str]:
    """The answers to these questions, in one session."""
    given = {"ROOT": str(place / "opt"), "UNIT": str(place / "etcd.service"), "PORTS": ports, "ADDRESS": address}
    path = f"{place / 'bin'}:/usr/sbin:/usr/bin:/sbin:/bin"
    said = "".join(f"{question}\n" for question in questions)
    done = subprocess.run(
        ["bash", "-s"],
        input=Script("preflight", given).text + said,
        capture_output=True,
        text=True,
        env={"PATH": path},
    )
    assert done.returncode == 0, done.stderr
    here, *lines = done.stdout.splitlines()
    assert (here, lines[-1]) == ("here", ".")
    answers: list[list[str]] = [[]]
    for line in lines[:-1]:
        if line == ".":
            answers.append([])
        else:
            answers[-1].append(line)
    return ["\n".join(answer) for answer in answers]


def free_port() -> int:
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        port: int = one.getsockname()[1]
        return port


@pytest.mark.needs("ip")
def test_the_preflight_leaves_no_files_on_an_empty_host(place: Path) -> None:
    before = sorted(place.rglob("*"))
    facts = parse_facts(asked(place, "facts", ports=str(free_port()))[0])
    assert sorted(place.rglob("*")) == before
    assert (facts.systemd, facts.data, facts.marks, facts.holders, facts.unit) == (252, "", (), (), "")
    assert "127.0.0.1" in facts.addresses
    assert facts.read_only == ()
    assert [(room.use, room.place) for room in facts.rooms] == [
        ("upload", str(place / "bin/home")),
        ("release", str(place / "opt/releases")),
    ]
    assert all(room.free > 0 for room in facts.rooms)
    assert facts.free > 0
    assert facts.memory > 0
    assert 0 < len(facts.writes) <= 100
    assert all(0 < seconds < 2 for seconds in facts.writes)


@pytest.mark.slow
@pytest.mark.needs("ss")
def test_existing_data_units_and_listeners_are_reported(place: Path) -> None:
    (place / "opt/data/member").mkdir(parents=True)
    (place / "opt/data/left-2026").mkdir()
    (place / "opt/data/before-a-restore").mkdir()
    (place / "etcd.service").write_text("[Service]\nExecStart=/usr/bin/etcd\n")
    with socket.create_server(("127.0.0.1", 0)) as held:
        facts = parse_facts(asked(place, "facts", ports=str(held.getsockname()[1]))[0])
        assert [(one.port, one.pid) for one in facts.holders] == [(held.getsockname()[1], str(os.getpid()))]
    assert (facts.data, facts.unit) == ("member", str(place / "etcd.service"))
    (place / "opt/identity.json").write_text("{}")
    (place / "etcd.service").write_text(f"[Service]\nExecStart={place}/opt/current/bin/etcd\n")
    facts = parse_facts(asked(place, "facts")[0])
    assert (facts.marks, facts.unit) == (("identity.json",), "")


def facts_with_unit(host: Place, program: Path, ports: str = "1 2 3") -> Facts:
    """The facts of a host whose etcd.service starts `program`."""
    Path(host.values["UNIT"]).write_text(f"[Service]\nExecStart={program} --config-file {host.root}/cfg/etcd.yml\n")
    shutil.copy(shutil.which("true") or "", host.bin / "timedatectl")
    done = host.run("preflight", "facts\n", PORTS=ports, ADDRESS="127.0.0.1")
    assert done.returncode == 0, done.stderr
    return parse_facts(done.stdout)


def test_the_unit_of_a_stopped_etcd_that_was_installed_by_hand_in_the_same_directory_is_an_error(
    tmp_path: Path,
) -> None:
    host = Place(tmp_path)
    facts = facts_with_unit(host, host.root / "bin/etcd")
    assert [(one.check, one.level) for one in bad(look(unit=facts.unit))] == [("leftovers", "error")]
    (host.root / "former").mkdir()  # an interrupted adoption has stopped it
    assert not facts_with_unit(host, host.root / "bin/etcd").unit


@pytest.mark.needs("ss")
@pytest.mark.parametrize(
    ("directory", "has_peer_port", "is_foreign"),
    [("bin", False, True), ("bin", True, False), ("releases/2", False, False), ("drill", False, False)],
    ids=["other ports", "can be adopted", "member", "drill"],
)
def test_an_etcd_that_was_installed_by_hand_in_the_same_directory_is_foreign_unless_it_has_the_peer_port(
    tmp_path: Path, *, directory: str, has_peer_port: bool, is_foreign: bool
) -> None:
    host = Place(tmp_path)
    program = host.root / directory / "etcd"
    program.parent.mkdir()
    shutil.copy(shutil.which("bash") or "", program)
    if directory == "drill":  # in its sandbox, the file of a release has another path
        (host.root / "releases/1/etcd").unlink()
        os.link(program, host.root / "releases/1/etcd")
    with (
        socket.create_server(("127.0.0.1", 0)) as held,
        subprocess.Popen([program, "-c", "read"], stdin=subprocess.PIPE, pass_fds=[held.fileno()]) as etcd,
    ):
        facts = facts_with_unit(host, program, f"1 {held.getsockname()[1] if has_peer_port else 2} 3")
    assert (f"{etcd.pid} {program}" in facts.foreign) is is_foreign
    assert (facts.is_running, bool(facts.unit)) == (not is_foreign, is_foreign)


def test_the_login_shell_is_reported(place: Path) -> None:
    assert parse_facts(asked(place, "facts")[0]).shell == "/bin/bash"


@pytest.mark.slow
def test_a_masked_unit_is_not_the_unit_of_another_etcd(place: Path) -> None:
    (place / "etcd.service").symlink_to("/dev/null")
    facts = parse_facts(asked(place, "facts")[0])
    assert (facts.masked, facts.unit) == (True, "")


@pytest.mark.slow
def test_a_container_that_may_not_use_the_firewall_is_reported(place: Path) -> None:
    (place / "bin/nft").write_text("#!/bin/bash\necho 'Operation not permitted (you must be root)' >&2\nexit 1\n")
    (place / "bin/nft").chmod(0o755)
    assert parse_facts(asked(place, "facts")[0]).no_firewall == "Operation not permitted (you must be root)"


def test_files_of_a_killed_preflight_are_no_data_and_are_deleted(place: Path) -> None:
    (place / "opt/data").mkdir(parents=True)
    (place / "opt/data/.preflight.a1B2c3").write_text("x")
    assert parse_facts(asked(place, "facts")[0]).data == ""
    assert list((place / "opt/data").iterdir()) == []


@pytest.mark.needs("ip", "ss", "systemd-socket-activate")
def test_free_ports_are_opened_and_can_be_reached_repeatedly(place: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as held:
        first, second, closed = free_port(), free_port(), free_port()
        taken = held.getsockname()[1]
        targets = [f"127.0.0.1/{port}" for port in (first, second, closed)]
        reach = " ".join(["reach", *targets])
        opened, *told = asked(place, f"listen {first} {taken} {second}", reach, reach)
        assert opened.split() == [str(first), str(second)]
        for answer in told:
            assert sorted(line for line in answer.splitlines() if "/" in line) == sorted(
                [f"{targets[0]} yes", f"{targets[1]} yes", f"{targets[2]} no Connection refused"]
            )
            assert set(ROUTE.findall(answer)) == {("127.0.0.1", "127.0.0.1")}


@pytest.mark.slow
def test_no_port_is_opened_at_an_address_of_another_host(place: Path) -> None:
    assert asked(place, f"listen {free_port()}", address="192.0.2.1") == [""]


@pytest.mark.needs("curl")
def test_a_download_is_tested_with_one_byte_and_only_if_the_release_is_missing(place: Path) -> None:
    (place / "release").write_bytes(bytes(10_000_000))
    serve = partial(
        SimpleHTTPRequestHandler, directory=str(place)
    )  # this server ignores ranges and sends the whole file
    with ThreadingHTTPServer(("127.0.0.1", 0), serve) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        there, nowhere = f"http://127.0.0.1:{server.server_port}", f"http://127.0.0.1:{free_port()}/release"
        asking = [f"download {url} {place}/none" for url in (f"{there}/release", f"{there}/missing", nowhere)]
        fine, missing, refused, installed = asked(place, *asking, f"download {nowhere} {place}")
        server.shutdown()
    assert (fine, installed) == ("", "")
    assert missing == "(22) The requested URL returned error: 404"
    assert refused.startswith("(7) Failed to connect to 127.0.0.1")


def test_ports_are_closed_at_the_end_of_the_session(place: Path) -> None:
    (place / "bin/systemctl").write_text(f'#!/bin/bash\necho "$*" >>{place}/asked\n')
    asked(place, f"listen {free_port()}", "clock")
    assert (place / "asked").read_text().split("\n")[:-1] == ["stop etcd-preflight.service"] * 2
    asked(place, f"listen {free_port()}", "unlisten")
    assert (place / "asked").read_text().split("\n")[:-1] == ["stop etcd-preflight.service"] * 4


def test_an_unknown_question_has_an_empty_answer(place: Path) -> None:
    assert asked(place, "rm -rf /", "clock")[0] == ""
    assert abs(float(asked(place, "clock")[0]) - time.time()) < 60


def test_an_incomplete_upload_is_deleted_and_the_free_space_is_printed(place: Path) -> None:
    home = place / "bin/home"
    home.mkdir()
    (home / ".etcd-cluster-1.archive").write_text("half")
    script = Script("remove_upload", {"UPLOAD": ".etcd-cluster-1.archive"})
    printed = subprocess.run(
        ["bash", "-s"],
        input=script.text,
        capture_output=True,
        text=True,
        env={"PATH": f"{place / 'bin'}:/usr/bin:/bin"},
    ).stdout
    assert printed.startswith(f"room upload {home} ")
    assert list(home.iterdir()) == []


def test_facts_are_gathered_even_if_programs_are_missing(place: Path) -> None:
    for name in ("ip", "ss", "nft", "curl"):
        (place / "bin" / name).write_text("#!/bin/bash\nexit 127\n")
        (place / "bin" / name).chmod(0o755)
    assert parse_facts(asked(place, "facts")[0]).addresses == ()


@pytest.mark.parametrize(("file", "answer"), [("etcd.tar.gz", "yes\n"), ("etcd.deb", "")])
@pytest.mark.needs("curl")
def test_init_lets_a_host_download_only_what_it_can_unpack(tmp_path: Path, file: str, answer: str) -> None:
    (tmp_path / file).write_text("content")
    script = Script("try_download", {"URL": (tmp_path / file).as_uri()})
    path = path_without(tmp_path / "bin", "tar", "dpkg-deb")
    assert subprocess.check_output(["bash", "-s"], input=script.text, text=True, env={"PATH": path}) == answer


@pytest.mark.needs("curl")
def test_init_tests_a_download_without_a_directory_for_the_release(place: Path) -> None:
    assert asked(place, f"download http://127.0.0.1:{free_port()}/release ")[0].startswith("(7) Failed to connect")
