"""The script that receives a snapshot from the operator's machine."""

import base64
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from typing import IO

import pytest

from etcd_cluster.advice.faults import with_sentences
from etcd_cluster.ssh.script import BEGUN, Script
from tests.helpers.directory import Place

PARTS = [bytes(range(256)) * 4096, b"the second part", b"the last one"]
SUM = sha256(b"".join(PARTS)).hexdigest()


@contextmanager
def receiving(place: Place, silence: int = 30, **values: str) -> Iterator[subprocess.Popen[str]]:
    given = {"FILE": str(place.root / "restore/etcd.db"), "SIZE": "1", "SHA256": SUM, "SILENCE": str(silence)}
    text = Script("receive_file", place.values | given | values).shell_input
    pipe = subprocess.PIPE
    with subprocess.Popen(
        ["bash", "-s"], stdin=pipe, stdout=pipe, stderr=pipe, text=True, env=place.environment
    ) as one:
        stream(one.stdin).write(text)
        stream(one.stdin).flush()
        assert stream(one.stdout).readline() == stream(one.stderr).readline() == BEGUN
        yield one


def stream(one: IO[str] | None) -> IO[str]:
    assert one
    return one


def send(script: subprocess.Popen[str], part: bytes) -> str:
    """The first line of the answer."""
    stream(script.stdin).write(f"{base64.b64encode(part).decode()}\n")
    stream(script.stdin).flush()
    return stream(script.stdout).readline()


def files(place: Place) -> list[Path]:
    return list((place.root / "restore").iterdir())


def test_a_file_arrives_in_parts_and_is_sent_only_once(place: Place) -> None:
    place.upload("restore/etcd.db", "of another restore")
    with receiving(place) as script:
        assert stream(script.stdout).readline() == "started\n"
        assert [send(script, part) for part in PARTS] == [".\n"] * 3
        assert [path.name for path in files(place)] == ["etcd.db.part"]
        assert send(script, b"") == "done\n"
        assert stream(script.stdout).read() == ".\n"
        assert script.wait() == 0
    [file] = files(place)
    assert file.read_bytes() == b"".join(PARTS)
    assert file.stat().st_mode & 0o777 == 0o600
    with receiving(place) as script:
        assert stream(script.stdout).read() == "there\n"


def test_only_root_can_read_the_directory(place: Place) -> None:
    with receiving(place) as script:
        stream(script.stdout).readline()
        assert (place.root / "restore").stat().st_mode & 0o777 == 0o700


def test_a_file_with_another_checksum_is_refused(place: Place) -> None:
    with receiving(place, SHA256="0") as script:
        stream(script.stdout).readline()
        send(script, PARTS[0])
        assert send(script, b"") == ""
        assert "etcd.db did not arrive on this host as it was sent" in with_sentences(stream(script.stderr).read())
        assert script.wait() == 66
    assert not files(place)


@pytest.mark.slow
@pytest.mark.parametrize("end", ["closed", "silent"])
def test_no_part_stays_if_the_connection_ends(place: Place, end: str) -> None:
    with receiving(place, silence=1) as script:
        stream(script.stdout).readline()
        assert send(script, PARTS[0]) == ".\n"
        assert files(place)
        if end == "closed":
            stream(script.stdin).close()
        assert script.wait(10) != 0
    assert not files(place)


def test_a_file_that_is_too_large_is_refused_before_it_is_sent(place: Place) -> None:
    with receiving(place, SIZE=str(1 << 60)) as script:
        assert stream(script.stdout).read() == ""
        assert f"a restore needs {9 << 38} MiB in {place.root}/restore, but only " in with_sentences(
            stream(script.stderr).read()
        )
