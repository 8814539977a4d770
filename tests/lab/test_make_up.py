"""`make up` in a new checkout: what it lacks, where etcd comes from, and how it shows its stages."""

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.helpers.company_proxy import CompanyProxy
from tests.helpers.mirror import ETCD, ETCD_RELEASE, ETCD_VERSION, SDK, TOOLCHAIN_VERSION, pack, pack_etcd
from tests.lab.conftest import PROJECT

BINARIES = ("etcd", "etcdctl", "etcdutl")
WITHOUT_ROOT = ("unshare", "--map-user=1000", "--map-group=1000")  # this user can still read the files of the test
FAKE_GO = """[[ $1 == env ]] && echo go1.99.0 && exit
[[ $4 == -n ]] && exit
while [[ $1 != -o ]]; do shift; done
printf built >"$2"
"""


class Workstation:
    """A new checkout on a machine without Go and Pulumi. Its internet has nothing."""

    def __init__(self, home: Path, programs: Path, internet: CompanyProxy) -> None:
        self.home = home
        self.internet = internet
        self.checkout = home / "checkout"
        self.release = self.checkout / ".cache/release" / ETCD_VERSION
        self.environment = {"PATH": f"{home}/bin:{programs}", "HOME": str(home), "PYTHON": "true"}
        for folder in ("lab", "toolchain"):
            shutil.copytree(PROJECT / folder, self.checkout / folder)
        for file in ("Makefile", "Pulumi.yaml", "Pulumi.dev.yaml"):
            shutil.copy(PROJECT / file, self.checkout)

    def install(self, path: str, script: str) -> None:
        program = self.home / path
        program.parent.mkdir(parents=True, exist_ok=True)
        program.write_text(f"#!/bin/bash\n{script}\n")
        program.chmod(0o755)

    def run(self, *argv: str, **variables: str) -> subprocess.CompletedProcess[str]:
        environment = self.environment | self.internet.environment | variables
        return subprocess.run(argv, cwd=self.checkout, env=environment, capture_output=True, text=True, timeout=300)

    def publish_etcd(self) -> None:
        for name in BINARIES:
            (self.home / name).write_text(f"official {name}")
        self.internet.publish(ETCD_RELEASE, *pack_etcd(self.home, self.home))


@pytest.fixture(scope="module")
def programs(caches: None, tmp_path_factory: pytest.TempPathFactory) -> Path:  # noqa: ARG001
    """A folder with the programs on the PATH of a user, but without Go and Pulumi."""
    folder = tmp_path_factory.mktemp("programs")
    for program in Path("/usr/bin").iterdir():
        if program.name not in {"go", "pulumi"}:
            (folder / program.name).symlink_to(program)
    return folder


@pytest.fixture
def machine(programs: Path, tmp_path: Path) -> Iterator[Workstation]:
    with CompanyProxy(tmp_path) as internet:
        yield Workstation(tmp_path, programs, internet)


def test_make_up_names_all_that_it_lacks_at_once_and_changes_nothing(machine: Workstation) -> None:
    (machine.checkout / "lab/packages").write_text("bash\nmissing-package\n")
    before = set(machine.checkout.rglob("*"))
    done = machine.run(*WITHOUT_ROOT, "make", "up", "STACK=typo", PYTHON="false")
    assert done.returncode != 0
    assert done.stdout.endswith("will install these Debian packages, with their dependencies:\n  missing-package\n")
    assert "Pulumi.typo.yaml does not exist" in done.stderr
    assert "sudo make up STACK=typo PYTHON=$(uv python find 3.15)" in done.stderr
    assert f"cannot download {SDK}/" in done.stderr
    assert f"cannot download {ETCD_RELEASE}/" in done.stderr
    assert done.stderr.count("Go is not on PATH") == 1
    assert "sudo --preserve-env make up STACK=typo" in done.stderr
    assert set(machine.checkout.rglob("*")) == before


def test_with_internet_nothing_is_lacking_without_go(machine: Workstation) -> None:
    machine.publish_etcd()
    machine.internet.published[f"{SDK}/pulumi-{TOOLCHAIN_VERSION}-checksums.txt"] = machine.home / "SHA256SUMS"
    done = machine.run("lab/needs")
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_an_old_pulumi_and_an_old_go_for_etcd_are_named_together(machine: Workstation) -> None:
    machine.install("bin/pulumi", "echo v3.99.0")
    machine.install("bin/go", "echo go1.19.8")
    done = machine.run("lab/needs")
    assert done.returncode == 1
    assert "has version v3.99.0" in done.stderr
    assert "Go 1.19.8 is too old" in done.stderr


def test_with_sudo_and_without_internet_the_go_of_the_user_builds_etcd(machine: Workstation) -> None:
    machine.install("sdk/go1.19.8/bin/go", "echo go1.19.8")
    machine.install("sdk/go1.99.0/bin/go", FAKE_GO)
    machine.install("bin/getent", 'echo "$2:x:1000:1000::$HOME:/bin/sh"')
    assert machine.run("lab/needs", SUDO_USER="ada").returncode == 0
    assert machine.run("lab/release", SUDO_USER="ada").returncode == 0
    assert (machine.release / "etcd").read_text() == "built"


def test_a_broken_download_of_etcd_is_continued_and_then_kept(machine: Workstation) -> None:
    machine.publish_etcd()
    machine.internet.breaks_in = url = f"{ETCD_RELEASE}/{ETCD}"
    assert f"cannot download {url}: " in machine.run("lab/release").stderr
    machine.internet.breaks_in = ""
    assert machine.run("lab/release").returncode == 0
    assert machine.run("lab/release").returncode == 0
    assert machine.internet.requests[-1] == (url, (machine.home / ETCD).stat().st_size // 2)
    assert (machine.release / "etcdutl").read_text() == "official etcdutl"
    checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=machine.release, text=True)
    assert len(checked.splitlines()) == len(BINARIES)


def test_etcd_with_another_checksum_is_not_used_and_the_advice_builds_it(machine: Workstation) -> None:
    machine.install("bin/go", FAKE_GO)
    machine.publish_etcd()
    pack(machine.home / ETCD, {"etcd": b"another program"})
    done = machine.run("lab/release")
    assert (done.returncode, machine.release.exists()) == (1, False)
    assert "does not match the checksum of the release, and is not used." in done.stderr
    assert "set LAB_ETCD=built" in done.stderr
    assert machine.run("lab/release", LAB_ETCD="built").returncode == 0
    assert (machine.release / "etcd").read_text() == "built"


@pytest.fixture
def staged(machine: Workstation) -> Workstation:
    """The commands of all stages only print a line."""
    for script in ("toolchain/ensure", "lab/release", "lab/install", "lab/image", "lab/up", "lab/stack"):
        machine.install(f"checkout/{script}", "echo noise")
    machine.install("bin/make", "echo noise")
    machine.install("checkout/lab/run", "echo hello")
    machine.install("checkout/lab/needs", "true")
    return machine


def test_python_pulumi_etcd_and_the_image_are_prepared_at_the_same_time(staged: Workstation) -> None:
    meet = 'touch ~/"${0##*/}"; until ls ~/{make,ensure,release,image}; do ((SECONDS < 200)) || exit; sleep 0.1; done'
    for script in ("bin/make", "checkout/toolchain/ensure", "checkout/lab/release", "checkout/lab/image"):
        staged.install(script, meet)
    done = staged.run("lab/cluster")
    assert (done.returncode, done.stderr) == (0, "")
    assert len(re.findall(r": done in \d+ s\n", done.stdout)) == 9


def test_pulumi_shows_its_progress_or_the_elapsed_time_and_ends_although_its_daemon_stays(staged: Workstation) -> None:
    os.mkfifo(go_on := staged.home / "go-on")
    os.mkfifo(stop := staged.home / "stop")
    staged.install("checkout/lab/stack", "echo creating m1; cat ~/stop & cat ~/go-on; echo created")
    environment = staged.environment | {"LAB_PROGRESS_SECONDS": "0.1"}
    argv = ["timeout", "200", staged.checkout / "lab/cluster"]
    with subprocess.Popen(argv, env=environment, stdout=subprocess.PIPE, text=True) as running:
        assert any(line.strip() == "creating m1" for line in running.stdout)
        assert any(re.search(r"pulumi up: still running after \d+ s$", line) for line in running.stdout)
        go_on.write_text("")
        assert any(line.strip() == "created" for line in running.stdout)
        assert any("pulumi up: done in" in line for line in running.stdout)
        stop.write_text("")
        assert running.wait() == 0


def test_only_a_failed_stage_shows_its_log_and_no_later_stage_starts(staged: Workstation) -> None:
    staged.install("checkout/lab/image", "echo no space left; exit 1")
    done = staged.run("lab/cluster")
    assert done.returncode == 1
    assert "failed. The end of .lab/logs/image.log:\n    no space left\n" in done.stderr
    assert "noise" not in done.stdout + done.stderr
    assert "pulumi up" not in done.stdout


def test_a_cluster_that_returns_another_value_is_not_ready(staged: Workstation) -> None:
    staged.install("checkout/lab/run", "echo other")
    done = staged.run("lab/cluster")
    assert done.returncode == 1
    assert "has the value 'other', but 'hello' was written" in done.stderr


def test_the_last_commands_have_sudo_and_the_stack_if_make_up_had_them(staged: Workstation) -> None:
    printed = staged.run("lab/cluster", SUDO_USER="ada", STACK="hosts").stdout
    assert "  sudo env STACK=hosts ./lab/run etcd-cluster status --stack hosts\n" in printed
    assert printed.endswith("  sudo make down STACK=hosts\n")


def test_with_sudo_the_owner_of_the_checkout_creates_the_python_environment(staged: Workstation) -> None:
    (staged.checkout / "Makefile").write_text("venv:\n\tmkdir .venv\n")
    subprocess.run(["chown", "--recursive", "nobody", staged.checkout], check=True)
    done = staged.run("lab/cluster", SUDO_USER="nobody", PATH="/usr/bin")
    assert done.returncode == 0, done.stderr
    assert [(staged.checkout / name).owner() for name in (".venv", ".cache")] == ["nobody", "nobody"]


def test_ctrl_c_ends_a_stage_that_runs_beside_others(staged: Workstation) -> None:
    pipe = staged.home / "pipe"
    os.mkfifo(pipe)
    staged.install(
        "checkout/lab/image", """exec perl -e '$| = 1; print "running\\n"; sleep 200; print "late"' >~/pipe"""
    )
    with subprocess.Popen([staged.checkout / "lab/cluster"], env=staged.environment, process_group=0) as running:
        with pipe.open() as stage:
            assert stage.readline() == "running\n"
            os.killpg(running.pid, signal.SIGINT)
            assert stage.read() == ""
        assert running.wait() != 0
