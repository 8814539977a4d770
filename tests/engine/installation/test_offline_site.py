"""Two users without root, at a site without internet: docs/offline.md and docs/team.md.

The lab reaches only its hosts. The mirror has our own builds of Pulumi and its plugins, under the official names.
"""

import bz2
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest

from etcd_cluster.project.bundle.install import own_python
from etcd_cluster.project.bundle.wheels import fetch_wheels
from tests.engine.conftest import VERSION, Machines, lab
from tests.engine.helpers.project import PYTHON
from tests.engine.helpers.stack import PROJECT, SECONDS
from tests.helpers.mirror import ETCD, RESTIC, pack, pack_toolchain, publish_checksums

pytestmark = pytest.mark.soak
USERS = {"first": 61001, "second": 61002}
TEAM = 61000


@dataclass(frozen=True)
class Person:
    site: Path
    name: str

    def succeed(self, script: str) -> str:
        """The output of a script in the home of this user, whom only its processes know."""
        home = self.site / self.name
        known = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/passwd; exec "$@"', self.site / "passwd"]
        user = ["setpriv", f"--reuid={USERS[self.name]}", f"--regid={TEAM}", "--clear-groups"]
        variables = [f"HOME={home}", f"PATH={home}/.etcd-cluster/bin:{self.site}/bin:/usr/bin:/bin", "LANG=C.UTF-8"]
        variables += [f"PULUMI_CONFIG_PASSPHRASE_FILE={self.site}/passphrase", "COLUMNS=4000"]
        argv = [PROJECT / "lab/run", *known, *user, "env", "-i", *variables, "bash", "-ec", f"exec 2>&1\n{script}"]
        done = subprocess.run(argv, cwd=home, input="", capture_output=True, text=True, timeout=SECONDS)
        assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout

    def follow(self, page: str, heading: str, folder: str = ".") -> str:
        """Runs the first commands below this heading."""
        section = (PROJECT / "docs" / page).read_text().partition(f"## {heading}\n")[2]
        script = section.split("```\n")[1].replace("/srv/", f"{self.site}/").replace("pulumi up", "pulumi up --yes")
        script = script.replace("etcd-cluster-bundle", f"{self.site}/bundle").replace("stack rm", "stack rm --yes")
        return self.succeed(f"cd {folder}\n" + re.sub(r"(?m)^read -rs .*", "", script))


def fill_mirror(shelf: Path) -> None:
    pack_toolchain(shelf)
    binaries = (PROJECT / ".cache/release" / VERSION).glob("etcd*")
    pack(shelf / ETCD, {f"{ETCD.removesuffix('.tar.gz')}/{file.name}": file.read_bytes() for file in binaries})
    (shelf / RESTIC).write_bytes(bz2.compress(Path(lab("restic").strip()).read_bytes(), 1))
    publish_checksums(shelf)
    fetch_wheels(shelf, "linux-amd64", own_python(), None)
    for wheel in (shelf / "wheels").iterdir():
        package = shelf / "simple" / wheel.name.partition("-")[0].lower().replace("_", "-")
        package.mkdir(parents=True)
        wheel.rename(package / wheel.name)


def make_bundle(folder: Path, shelf: Path) -> None:
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=shelf)) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        sources = ["--release", url, "--restic", url, "--pulumi", url, "--wheels", f"{url}/simple"]
        done = subprocess.run([sys.executable, "-m", "etcd_cluster.operations", "bundle", folder, *sources], env={})
        server.shutdown()
    assert done.returncode == 0


@pytest.fixture
def site(machines: Machines) -> Iterator[Path]:
    """A folder with the bundle and the homes. Only root can enter those of pytest."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as shelf:
        site = Path(folder)
        fill_mirror(Path(shelf))
        make_bundle(site / "bundle", Path(shelf))
        os.chown(site, 0, TEAM)
        site.chmod(0o2770)
        (site / "passphrase").write_text("of the team")
        (site / "bin").mkdir()
        (site / "bin/python3").symlink_to(PYTHON)
        (site / "key").write_text(machines.key)
        lines = [f"{name}:x:{number}:{TEAM}:{name}:{site / name}:/bin/sh\n" for name, number in USERS.items()]
        (site / "passwd").write_text("".join(lines))
        for name, number in USERS.items():
            (site / name).mkdir(0o700)
            os.chown(site / name, number, TEAM)
        yield site


def test_a_bundle_gives_a_cluster_with_backups_that_a_colleague_can_change(site: Path, machines: Machines) -> None:
    first, second = (Person(site, name) for name in USERS)
    hosts = " ".join(f"root@{machine['address']}" for machine in machines.machines)
    first.follow("offline.md", "Install it")
    first.succeed(f"mkdir etcd; cd etcd; etcd-cluster init --yes -i {site}/key --backup /srv/shared/backups {hosts}")
    first.succeed(
        "cd etcd; pulumi up --yes --skip-preview; . .venv/bin/activate; etcd-cluster backup --stack production"
    )
    first.succeed(f"mkdir -m 2770 {site}/pulumi")
    first.follow("team.md", "Move the state to a shared backend", "etcd")
    first.succeed("cd etcd; git init -q; git add .; git -c user.email=first@example.org commit -qm 'Add a cluster'")
    first.succeed(f"cd etcd; git grep -qF {site}/first && exit 1; git bundle create {site}/etcd.git HEAD")

    second.succeed(f"test ! -r {site}/first")
    second.follow("offline.md", "Install it")
    assert "plan: nothing to change" in second.follow("team.md", "Join the project")
    second.succeed("cd etcd; pulumi config set --path etcd-cluster:settings.heartbeat_interval 150ms")
    assert "restart m1" in second.follow("team.md", "Apply a reviewed plan", "etcd")
    assert "heartbeat-interval: 150" in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
    second.succeed("cd etcd; .venv/bin/etcd-cluster drill --stack production")

    assert "plan: restart" in first.follow("team.md", "Upgrade the program in a project", "etcd")
