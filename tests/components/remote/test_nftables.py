"""A VM installs nftables, with a fake apt or dnf. tests/vm/test_cloud_image.py has the real apt."""

import shutil
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.shell import library

LOG = '#!/bin/bash\necho "${0##*/} ${*: -1}" >>"${0%/*}/log"\n'
SIMULATION = '[[ $* != *--simulate* ]] || exec grep -s Remv "${0%/*}/removals"\n'
APT = f"""{LOG.replace("echo", SIMULATION + "echo")}cd "${{0%/*}}"
if [[ -e locked ]]; then rm locked; echo 'E: Could not get lock /var/lib/apt/lists/lock.' >&2; exit 100; fi
case $* in
  *update) [[ -e offline ]] && echo "W: Failed to fetch http://mirror.test/InRelease  No route" >&2 || : >lists ;;
  *) [[ -e lists ]] || {{ echo 'E: Unable to locate package nftables' >&2; exit 100; }} ;;
esac
"""
# With the messages of dnf 4.14.
NO_METADATA = "Failed to download metadata for repo 'extras': Cannot download repomd.xml"
DNF = f"""{LOG}cd "${{0%/*}}"
[[ $* == *--assumeyes* ]] || exit 1
if [[ -e offline && $* != *skip_if_unavailable=1* ]]; then echo "Error: {NO_METADATA}" >&2; exit 1; fi
[[ -e lists ]] || {{ echo 'Error: Unable to find a match: nftables' >&2; exit 1; }}
"""


@pytest.fixture
def vm(tmp_path: Path) -> Path:
    """The only directory on PATH. It has no nft."""
    for program, text in {"apt-get": APT, "dpkg": LOG, "cloud-init": LOG, "sleep": LOG}.items():
        (tmp_path / program).write_text(text)
        (tmp_path / program).chmod(0o755)
    for program in ("awk", "grep", "rm", "timeout", "uname"):
        (tmp_path / program).symlink_to(str(shutil.which(program)))
    return tmp_path


def install(vm: Path) -> subprocess.CompletedProcess[str]:
    script = library.script_text("nftables") + "install_nftables\n"
    return subprocess.run(["/bin/bash", "-s"], input=script, capture_output=True, text=True, env={"PATH": str(vm)})


def test_a_vm_installs_nftables_after_cloud_init_and_when_apt_is_not_locked(vm: Path) -> None:
    (vm / "locked").touch()
    assert install(vm).returncode == 0
    assert (vm / "log").read_text().splitlines() == [
        "cloud-init --wait",
        "dpkg --pending",
        "apt-get nftables",
        "sleep 1",
        "apt-get nftables",
        "apt-get update",
        "apt-get nftables",
    ]


@pytest.mark.parametrize(("package", "code"), [("ntpsec", 1), ("systemd-timesyncd", 0)])
def test_apt_removes_no_package_but_the_default_time_service(vm: Path, package: str, code: int) -> None:
    (vm / "removals").write_text(f"Remv {package} [1.2]\n")
    done = install(vm)
    assert done.returncode == code
    assert (f"it would remove {package}" in done.stderr) == ("apt-get nftables" not in (vm / "log").read_text()) == code


def test_a_vm_whose_image_has_nftables_needs_no_mirror(vm: Path) -> None:
    (vm / "nft").symlink_to(vm / "dpkg")
    assert install(vm).returncode == 0
    assert not (vm / "log").exists()


def test_without_a_mirror_the_error_has_the_reason_of_apt_and_both_ways(vm: Path) -> None:
    (vm / "offline").touch()
    done = install(vm)
    assert done.returncode == 1
    assert "apt could not install nftables: Failed to fetch http://mirror.test/InRelease  No route. " in done.stderr
    assert "'gateway' and 'nameservers'" in done.stderr
    assert "an image that has nftables" in done.stderr


def test_without_apt_and_dnf_the_error_asks_for_another_image(vm: Path) -> None:
    (vm / "apt-get").unlink()
    done = install(vm)
    assert done.returncode == 1
    assert "has no apt or dnf: set 'image' to an image that has nftables" in done.stderr


def with_dnf(vm: Path, *files: str) -> Path:
    (vm / "apt-get").rename(vm / "dnf").write_text(DNF)
    for name in files:
        (vm / name).touch()
    return vm


def test_a_vm_without_apt_installs_nftables_with_dnf_after_cloud_init(vm: Path) -> None:
    assert install(with_dnf(vm, "lists")).returncode == 0
    assert (vm / "log").read_text().splitlines() == ["cloud-init --wait", "dnf nftables"]


def test_one_unreachable_repository_does_not_stop_dnf(vm: Path) -> None:
    assert install(with_dnf(vm, "lists", "offline")).returncode == 0


def test_without_a_mirror_the_error_has_the_repository_that_dnf_does_not_reach(vm: Path) -> None:
    done = install(with_dnf(vm, "offline"))
    assert done.returncode == 1
    assert f"dnf could not install nftables: {NO_METADATA}. Make the package mirror reachable" in done.stderr
