"""toolchain/ensure finds, downloads or builds Pulumi, prints errors with a fix, and builds nothing twice."""

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.helpers.company_proxy import CompanyProxy
from tests.helpers.mirror import SDK, TOOLCHAIN_VERSION, pack, publish_pulumi_checksums, pulumi_name

CHECKOUT = Path(__file__).parents[2]
TOOLS = (
    "bash cat chmod cmp cp curl cut dirname env find flock grep gzip head ln mkdir mktemp mv nice pgrep printf "
    "readlink realpath rm sed sh sha256sum sort tail tar touch tr uname xargs"
)
FAKE_GO = """#!/bin/bash
if [[ "$1" == env ]]; then
  [[ "$2" == GOVERSION ]] && echo "go{version}" || echo fake
  exit 0
fi
if [[ "$1 $2" == "mod download" ]]; then
  [[ -e {broken} ]] && exit 1
  mkdir -p {calls}.module/{{frequency,matching}}
  touch {calls}.module/{{frequency/frequency,matching/matching}}.go
  printf '\t"Dir": "{calls}.module",\n'
fi
[[ "$1" == mod || "$4" == -n ]] && exit
echo "${{2##*/}} ${{@: -1}}" >> {calls}
echo "go: downloading some/module v1.0.0" >&2
while [[ $# -gt 0 ]]; do [[ "$1" == -o ]] && out="$2"; shift; done
[[ -e {broken} ]] && {{ echo "some/module: 403 Forbidden"; exit 1; }}
if [[ "$out" == */ ]]; then made=("$out"/{{libvirt,command,tls}}); else made=("$out"); fi
touch "${{made[@]}}"
chmod +x "${{made[@]}}"
"""
FAKE_PULUMI = """#!/bin/bash
[[ "$1" == version ]] && echo v{version} && exit
echo "${{*:4:2}} ${{*:8}}" >> {calls}
mkdir -p "$PULUMI_HOME/plugins/resource-$4-v$5"
cp "$0" "$PULUMI_HOME/plugins/resource-$4-v$5/pulumi-resource-$4"
"""
PLUGINS = ["command 1.2.1", "libvirt 0.5.4", "tls 5.6.2"]
ARCHIVES = [pulumi_name(platform, TOOLCHAIN_VERSION) for platform in ("linux-amd64", "linux-arm64")]


class Machine:
    """The toolchain of a checkout. PATH has only the programs that the tests put there."""

    def __init__(self, directory: Path, internet: CompanyProxy) -> None:
        self.checkout = directory / "checkout"
        self.path = directory / "bin"
        self.path.mkdir()
        for tool in TOOLS.split():
            (self.path / tool).symlink_to(str(shutil.which(tool)))
        shutil.copytree(CHECKOUT / "toolchain", self.checkout / "toolchain")
        for name in ("Pulumi.yaml", ".venv"):
            (self.checkout / name).symlink_to(CHECKOUT / name)
        self.home = directory / "home"
        self.internet = internet
        self.cache = self.checkout / ".cache" / "toolchain"
        self.calls = directory / "calls"
        self.broken = directory / "broken"

    def fake(self, name: str, script: str, **values: object) -> None:
        (self.path / name).write_text(script.format(calls=self.calls, broken=self.broken, **values))
        (self.path / name).chmod(0o755)

    def fake_go(self, version: str = "1.99.0") -> None:
        self.fake("go", FAKE_GO, version=version)

    def called(self) -> list[str]:
        """The calls of fake programs since the last call of this method."""
        lines = self.calls.read_text().splitlines() if self.calls.exists() else []
        self.calls.write_text("")
        return sorted(map(str.strip, lines))

    def ensure(self, *first: Path, options: tuple[str, ...] = (), **variables: str) -> subprocess.CompletedProcess[str]:
        path = ":".join(map(str, [*first, self.path]))
        script = self.checkout / "toolchain" / "ensure"
        environment = {"PATH": path, "HOME": str(self.home), **self.internet.environment, **variables}
        return subprocess.run([script, *options], env=environment, capture_output=True, text=True)


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    """A machine without Go and pulumi. Its internet has nothing."""
    with CompanyProxy(tmp_path) as internet:
        yield Machine(tmp_path, internet)


def test_the_oldest_pulumi_on_path_gets_the_plugins_of_the_python_packages_once(machine: Machine) -> None:
    machine.fake("pulumi", FAKE_PULUMI, version="3.250.0")
    tools = Path(machine.ensure().stdout.strip())
    assert (tools / "pulumi").resolve() == machine.path / "pulumi"
    assert machine.called() == PLUGINS
    assert len(list(tools.parent.glob("plugins/*/pulumi-resource-*"))) == 3
    assert machine.ensure(tools).stdout.strip() == str(tools)
    assert ((tools / "pulumi").resolve(), machine.called()) == (machine.path / "pulumi", [])
    (tools.parent / "plugins/resource-tls-v5.6.2.partial").touch()  # as after a killed run
    machine.ensure()
    assert machine.called() == ["tls 5.6.2"]


def test_a_plugin_that_the_user_has_installed_is_not_downloaded(machine: Machine) -> None:
    machine.fake("pulumi", FAKE_PULUMI, version="3.260.1")
    own = machine.home / ".pulumi/plugins/resource-tls-v5.6.2"
    own.mkdir(parents=True)
    (own / "pulumi-resource-tls").touch(0o755)
    machine.ensure()
    assert machine.called() == [*PLUGINS[:2], f"tls 5.6.2 --file {own}"]


def test_a_variable_chooses_the_build_also_if_pulumi_is_on_path(machine: Machine) -> None:
    machine.fake("pulumi", FAKE_PULUMI, version="3.260.1")
    machine.fake_go()
    assert machine.ensure(LAB_PULUMI="built").stdout.strip() == str(machine.cache / "bin")
    assert "LAB_PULUMI is 'own': set it to built" in machine.ensure(LAB_PULUMI="own").stderr


def test_the_error_for_an_old_official_pulumi_has_a_fix(machine: Machine) -> None:
    machine.fake("pulumi", "#!/bin/sh\necho v3.99.0\n")
    done = machine.ensure()
    assert (done.returncode, done.stdout) == (1, "")
    assert "has version v3.99.0, but v3.250.0 or later is needed: update it, or remove it from PATH." in done.stderr


def test_a_built_pulumi_on_path_does_not_count_as_an_official_one(machine: Machine) -> None:
    machine.fake_go()
    ours = Path(machine.ensure().stdout.strip())
    assert ours == machine.cache / "bin"
    assert machine.ensure(ours).stdout.strip() == str(ours)


def test_the_error_for_missing_go_has_a_fix(machine: Machine) -> None:
    done = machine.ensure()
    assert done.returncode == 1
    assert "Go is not on PATH. Install Go 1." in done.stderr
    assert f"cannot download {SDK}/pulumi-" in done.stderr


def test_the_error_for_an_old_go_names_its_version(machine: Machine) -> None:
    machine.fake_go("1.20.3")
    done = machine.ensure()
    assert done.returncode == 1
    assert "Go 1.20.3 is too old: install Go 1." in done.stderr


def test_an_unreachable_download_host_is_tried_only_once(machine: Machine) -> None:
    machine.fake_go()
    assert "delete .cache/toolchain/official-unreachable" in machine.ensure().stderr
    machine.ensure()
    assert len(machine.internet.requests) == 1


def test_the_downloads_of_go_are_in_a_log(machine: Machine) -> None:
    machine.fake_go()
    assert "go: downloading" not in machine.ensure().stderr
    assert "go: downloading some/module" in (machine.cache / "go.log").read_text()


def test_only_binaries_with_changed_sources_are_built_again(machine: Machine) -> None:
    machine.fake_go()
    machine.ensure()
    assert len(machine.called()) == 2
    (machine.checkout / "toolchain" / "plugins" / "tls" / "more.go").write_text("package main\n")
    machine.ensure()
    assert machine.called() == ["plugins ./tls"]
    (machine.checkout / "toolchain" / "plugins" / "tls" / "more_test.go").write_text("package main\n")
    (machine.checkout / "toolchain" / "pulumi" / "go.sum").write_text("changed\n")
    machine.ensure()
    assert machine.called() == ["pulumi github.com/pulumi/pulumi/pkg/v3/cmd/pulumi"]


def test_the_error_for_a_refused_module_names_the_proxy_and_the_next_run_succeeds(machine: Machine) -> None:
    machine.fake_go()
    machine.broken.touch()
    done = machine.ensure()
    assert (done.returncode, done.stdout) == (1, "")
    assert "some/module: 403 Forbidden" in done.stderr
    assert "the Go module proxy (fake) has all modules of toolchain/plugins/go.sum." in done.stderr
    machine.broken.unlink()
    assert machine.ensure().returncode == 0
    assert {file.name for file in (machine.cache / "bin").iterdir()} == {
        "pulumi", "pulumi-language-python", "pulumi-resource-command", "pulumi-resource-libvirt", "pulumi-resource-tls",
    }  # fmt: skip
    assert list(machine.cache.glob("build.*")) == []
    links = [link.relative_to(machine.cache / "plugins") for link in machine.cache.glob("plugins/*/*") if link.exists()]
    assert sorted(map(str, links)) == [
        "resource-command-v1.2.1/pulumi-resource-command",
        "resource-libvirt-v0.5.4/pulumi-resource-libvirt",
        "resource-tls-v5.6.2/pulumi-resource-tls",
    ]


def offer(machine: Machine) -> Path:
    """Publishes a release of Pulumi. Returns its folder."""
    shelf = machine.home / "shelf"
    shelf.mkdir(parents=True)
    program = FAKE_PULUMI.format(version=TOOLCHAIN_VERSION, calls=machine.calls)
    for name in ARCHIVES:
        pack(shelf / name, {"pulumi/pulumi": program.encode()})
    publish_pulumi_checksums(shelf, TOOLCHAIN_VERSION)
    machine.internet.publish(SDK, *shelf.iterdir())
    return shelf


def test_the_official_pulumi_is_downloaded_once_also_after_a_run_without_internet_and_go(machine: Machine) -> None:
    assert machine.ensure().returncode == 1
    offer(machine)
    official = str(machine.cache / "official" / "bin")
    assert machine.ensure().stdout.strip() == official
    assert machine.called() == PLUGINS
    machine.internet.requests.clear()
    assert machine.ensure().stdout.strip() == official
    assert (machine.called(), machine.internet.requests) == ([], [])


def test_only_the_official_plugins_need_the_python_environment(machine: Machine) -> None:
    offer(machine)
    (machine.checkout / ".venv").unlink()
    assert machine.ensure(options=("--engine",)).stdout.strip() == str(machine.cache / "official" / "bin")
    assert ".venv has no packages of Pulumi: run 'make venv'" in machine.ensure().stderr


def test_a_broken_download_names_its_address_and_the_next_run_continues_it(machine: Machine) -> None:
    archive = offer(machine) / ARCHIVES[0]
    machine.fake_go()
    machine.internet.breaks_in = url = f"{SDK}/{archive.name}"
    done = machine.ensure()
    assert (done.returncode, machine.called()) == (1, [])
    assert f"cannot download {url}: " in done.stderr
    assert "Then run the command again." in done.stderr
    machine.internet.breaks_in = ""
    assert machine.ensure().returncode == 0
    assert machine.internet.requests[-1] == (url, archive.stat().st_size // 2)


def test_an_archive_with_another_checksum_is_not_used(machine: Machine) -> None:
    shelf = offer(machine)
    for name in ARCHIVES:
        pack(shelf / name, {"pulumi/pulumi": b"another program"})
    done = machine.ensure()
    assert done.returncode == 1
    assert "does not match the checksum of the release, and is not used." in done.stderr
    assert not (machine.cache / "official/bin").exists()
