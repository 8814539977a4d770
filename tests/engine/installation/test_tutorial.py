"""docs/tutorial.md, word for word, from an installed wheel. The lab has no internet, so the folder has the releases."""

import bz2
import hashlib
import re
import shlex
import tarfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest

from tests.engine.conftest import PROJECT, VERSION, Machines, lab, made
from tests.engine.helpers.newcomer import prepare_logins
from tests.engine.helpers.playground import LOGINS, PORTS, SWITCH_OFF, started_playground
from tests.engine.helpers.project import Project, blocks
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

HOSTS = ("db1", "db2", "db3", "db4", "stage1")
LOST_HOST, PASTE = 5, 7  # the numbers of the blocks before which the reader does something
ENDS_WITH_4 = {(LOST_HOST, "status"), (8, "compare")}


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("tutorial", len(HOSTS)) as those:
        for name, machine in zip(HOSTS, those.machines, strict=True):
            share = "mkdir -p /srv/shared/backups /mnt/backups && mount --bind /srv/shared/backups /mnt/backups"
            those.run(machine["name"], f"hostname {name} && {share}")
        yield those


def prepare_folders(home: Path) -> None:
    for name in ("etcd", "state"):
        (home / name).mkdir()
    etcd, restic = (
        home / "etcd" / name for name in (f"etcd-v{VERSION}-linux-amd64.tar.gz", "restic_0.18.0_linux_amd64.bz2")
    )
    with tarfile.open(etcd, "w:gz", compresslevel=1) as archive:
        archive.add(PROJECT / ".cache/release" / VERSION, etcd.name.removesuffix(".tar.gz"))
    restic.write_bytes(bz2.compress(Path(lab("restic", "13").strip()).read_bytes(), 1))
    sums = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in (etcd, restic)]
    (home / "etcd/SHA256SUMS").write_text("".join(sums))


def comparable(line: str) -> str:
    """Without what differs in each run: numbers, IDs, keys, which member leads, and the width of columns."""
    line = re.sub(r"AAAA\S+|\b[0-9a-f]{8}\b| \(leader\)|─+", "", line)
    return one_line(re.sub(r"\d+ (s|min)\b|\d+", "0", line))


def follow_tutorial(tmp_path: Path, switch_off: Callable[[], object], logins: Mapping[str, str]) -> None:
    """Runs each command with these logins in place of those of the page, and compares what it prints."""
    installation = Project(tmp_path / "installation")
    installation.folder.mkdir()
    installation.install()
    prepare_folders(tmp_path)
    home = shlex.quote(str(tmp_path))
    variables = f"HOME={home} PULUMI_BACKEND_URL=file://{home}/state?metadata=skip PULUMI_SKIP_CONFIRMATIONS=true"
    printed, missing = "", []
    for number, commands in enumerate(blocks(PROJECT / "docs/tutorial.md")):
        if number == LOST_HOST:
            switch_off()
        if number == PASTE:
            file = tmp_path / "etcd/Pulumi.production.yaml"
            lines = printed[printed.index("    db4:\n") :]
            file.write_text(file.read_text().replace("  etcd-cluster:members:\n", f"  etcd-cluster:members:\n{lines}"))
        for written, expected in commands:
            command = re.sub("root@.*[0-9]", lambda hosts: logins.get(hosts[0], hosts[0]), written)
            done = installation.run(f"export {variables} && cd {home}/etcd && {command}")
            printed = done.text
            print(f"$ {command}\n{printed}")  # noqa: T201  `pytest -s` gives the text for the page
            assert done.code == (4 if (number, command.split()[1]) in ENDS_WITH_4 else 0), printed
            shown = set(map(comparable, printed.splitlines()))
            missing += [line for line in expected if comparable(line) not in {*shown, "...", ""}]
    assert missing == []


def test_each_command_prints_what_the_page_shows(machines: Machines, tmp_path: Path) -> None:
    prepare_logins(tmp_path, machines, HOSTS)
    follow_tutorial(tmp_path, lambda: lab("machines", "kill", "m3", "--set", machines.name), {})


@pytest.mark.usefixtures("the_lab")
def test_the_page_works_on_the_playground(tmp_path: Path) -> None:
    with started_playground(tmp_path) as playground:
        published = playground.run("podman ps --format '{{.Ports}}'").split()
        assert sorted(published) == [f"127.0.0.1:{port}->22/tcp" for port in PORTS]
        follow_tutorial(tmp_path, lambda: playground.run(SWITCH_OFF), LOGINS)
    assert playground.run("podman ps --all --quiet; podman volume ls --quiet") == ""
