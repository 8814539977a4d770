"""`make up` in a new checkout, with a Pulumi that must download its plugins. Each checkout has its own lab.

The internet is a proxy on the loopback of this machine, which no lab can reach. It has our own builds, at the addresses
of the official ones.
"""

import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from tests.engine.helpers.project import copy_checkout
from tests.engine.helpers.stack import PROJECT, SECONDS, Run
from tests.helpers.company_proxy import CompanyProxy
from tests.helpers.mirror import (
    ETCD,
    ETCD_RELEASE,
    ETCD_VERSION,
    SDK,
    TOOLCHAIN_VERSION,
    pack_etcd,
    pack_toolchain,
    plugin_names,
)

PLUGINS = "https://get.pulumi.com/releases/plugins"
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
UNCHANGED = ("lab/run", "pulumi", "preview", "--expect-no-changes")


@dataclass
class Checkout:
    path: Path
    environment: dict[str, str]

    def run(self, *argv: str) -> Run:
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "timeout": SECONDS}
        done = subprocess.run(argv, cwd=self.path, env=self.environment, input="", **options)
        return Run(done.returncode, done.stdout)

    def succeed(self, *argv: str) -> str:
        done = self.run(*argv)
        assert done.code == 0, done.text
        return done.text

    def make_up(self) -> Run:
        return self.run("make", "up")

    def assert_healthy(self) -> None:
        done = self.make_up()
        assert done.code == 0, done.text
        status, read = (line for line in done.text.splitlines() if "./lab/run " in line)
        assert "3 of 3 members healthy" in self.succeed("env", "-u", "STACK", "sh", "-c", status)
        assert "greeting\nhello\n" in self.succeed("env", "-u", "STACK", "sh", "-c", read)

    def running_pulumi(self) -> Path:
        return Path(self.succeed("lab/run", "sh", "-c", "command -v pulumi").strip()).resolve()


@pytest.fixture(scope="module")
def shelf(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:  # noqa: ARG001
    shelf = tmp_path_factory.mktemp("shelf")
    pack_toolchain(shelf, TOOLCHAIN_VERSION)
    pack_etcd(shelf, PROJECT / ".cache/release" / ETCD_VERSION)
    yield shelf
    shutil.rmtree(shelf)


@pytest.fixture
def internet(shelf: Path, tmp_path: Path) -> Iterator[CompanyProxy]:
    with CompanyProxy(tmp_path) as proxy:
        proxy.publish(SDK, *shelf.glob("pulumi-[v0-9]*"))
        proxy.publish(PLUGINS, *shelf.glob("pulumi-resource-*"))
        proxy.publish(ETCD_RELEASE, shelf / ETCD, shelf / "SHA256SUMS")
        yield proxy


@pytest.fixture
def checkout(internet: CompanyProxy, tmp_path: Path) -> Iterator[Checkout]:
    """It has the image, but no etcd and nothing of Pulumi. Its stack `hosts` has three members."""
    path = copy_checkout(tmp_path / "checkout")
    for file in path.rglob("*"):  # for a newer file, make would install this copy into the .venv of the real checkout
        os.utime(file, (1, 1), follow_symlinks=False)
    (path / ".cache").mkdir()
    for shared in (".venv", ".cache/image"):
        (path / shared).symlink_to(PROJECT / shared)
    (path / ".lab").mkdir(mode=0o700)
    (path / ".lab/accelerator").write_text("qemu\n")  # a check of a KVM that hangs takes seconds
    stack = yaml.safe_load((path / "Pulumi.hosts.yaml").read_text())
    for name in ("m4", "m5"):
        del stack["config"]["etcd-cluster:members"][name]
    (path / "Pulumi.hosts.yaml").write_text(yaml.safe_dump(stack))
    made = Checkout(path, {"PATH": SYSTEM_PATH, "HOME": str(tmp_path), "STACK": "hosts", **internet.environment})
    yield made
    made.succeed("lab/down")
    shutil.rmtree(path)


def downloads(internet: CompanyProxy) -> list[str]:
    """The names of the archives that were served since the last call."""
    urls = [url for url, _ in internet.requests if url in internet.published and url.endswith(".tar.gz")]
    internet.requests.clear()
    return sorted(url.rpartition("/")[2] for url in urls)


def install_pulumi(shelf: Path, checkout: Checkout) -> Path:
    """As the user does it."""
    home = Path(checkout.environment["HOME"])
    [file] = shelf.glob("pulumi-v*")
    subprocess.run(["tar", "--extract", "--file", file, "--directory", home], check=True)
    checkout.environment["PATH"] = f"{home}/pulumi:{SYSTEM_PATH}"
    return home / "pulumi/pulumi"


@pytest.mark.soak
def test_the_downloaded_pulumi_creates_a_cluster_and_one_on_path_takes_over(
    checkout: Checkout, internet: CompanyProxy, shelf: Path
) -> None:
    checkout.assert_healthy()
    assert downloads(internet) == sorted(file.name for file in shelf.glob("*.tar.gz"))
    assert checkout.running_pulumi() == checkout.path / ".cache/toolchain/official/bin/pulumi"

    installed = install_pulumi(shelf, checkout)
    checkout.succeed("lab/up")
    assert checkout.running_pulumi() == installed
    checkout.succeed(*UNCHANGED)
    assert downloads(internet) == []


@pytest.mark.soak
def test_a_pulumi_on_path_continues_after_a_failed_download_and_our_build_takes_over(
    checkout: Checkout, internet: CompanyProxy, shelf: Path
) -> None:
    install_pulumi(shelf, checkout)
    tls = plugin_names()["tls"]
    del internet.published[f"{PLUGINS}/{tls}"]
    failed = checkout.make_up()
    assert failed.code != 0
    assert f"{PLUGINS}/{tls}" in failed.text
    assert "Then run the command again." in failed.text
    assert downloads(internet) == sorted({ETCD, *plugin_names().values()} - {tls})

    internet.publish(PLUGINS, shelf / tls)
    checkout.assert_healthy()
    assert downloads(internet) == [tls]

    for built in ("bin", "stamps"):
        shutil.copytree(PROJECT / ".cache/toolchain" / built, checkout.path / ".cache/toolchain" / built)
    go = Path(shutil.which("go")).parent
    checkout.environment |= {"LAB_PULUMI": "built", "PATH": f"{checkout.environment['PATH']}:{go}"}
    checkout.succeed("lab/up")
    assert checkout.running_pulumi() == checkout.path / ".cache/toolchain/bin/pulumi"
    checkout.succeed(*UNCHANGED)
