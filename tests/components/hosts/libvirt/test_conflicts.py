"""Domains that a killed run left, with a fake virsh."""

import asyncio
import os
from pathlib import Path

import pytest

from etcd_cluster.components.hosts.libvirt.conflicts import remove_unrecorded
from etcd_cluster.hypervisors import domains
from etcd_cluster.hypervisors.virsh import HypervisorError

WARNING = "/bin/sh: warning: setlocale: LC_ALL: cannot change locale (de_DE.UTF-8)"
VIRSH = f"""#!/bin/bash
echo "{WARNING}" >&2
echo "$*" >>"$0.log"
case "$*" in
  *list*--all*) [[ ! -e "$0.blind" ]] && echo c-m1 ;;
  *list*) [[ ! -e "$0.running" ]] || echo c-m1 ;;
  *shutdown*) [[ -e "$0.hangs" ]] || (($(grep -c shutdown "$0.log") < 3)) || rm "$0.running" ;;
  *dumpxml*) echo '<domain><description>m1 of c on net</description></domain>' ;;
  *undefine*) [[ ! -e "$0.refuses" ]] || {{ echo 'error: it is busy' >&2 && exit 1; }} ;;
esac
"""


@pytest.fixture
def virsh(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A virsh that always prints a warning."""
    place = tmp_path / "virsh"
    place.write_text(VIRSH)
    place.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(domains, "POLL_SECONDS", 0)
    return place


async def refuse_stop() -> None:
    raise HypervisorError("the cluster needs it")


def test_a_running_domain_is_stopped_only_if_the_check_at_that_moment_allows_it(virsh: Path) -> None:
    virsh.with_name("virsh.running").touch()
    with pytest.raises(HypervisorError, match="the cluster needs it"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", refuse_stop))
    assert not {"shutdown", "destroy"} & {*virsh.with_name("virsh.log").read_text().split()}

    asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", lambda: asyncio.sleep(0)))
    assert "undefine c-m1" in virsh.with_name("virsh.log").read_text()


def test_a_guest_that_still_boots_is_asked_again_until_it_has_shut_down(virsh: Path) -> None:
    virsh.with_name("virsh.running").touch()
    asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", lambda: asyncio.sleep(0)))
    before_power_off = virsh.with_name("virsh.log").read_text().partition("destroy c-m1")[0]
    assert before_power_off.count("shutdown c-m1") == 3


def test_a_guest_that_hangs_is_powered_off(virsh: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(domains, "SHUTDOWN_SECONDS", 0.1)
    virsh.with_name("virsh.running").touch()
    virsh.with_name("virsh.hangs").touch()
    asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", lambda: asyncio.sleep(0)))
    assert "destroy c-m1" in virsh.with_name("virsh.log").read_text()


def test_a_failed_list_does_not_mean_that_the_domain_is_absent(virsh: Path) -> None:
    virsh.with_name("virsh.blind").touch()
    with pytest.raises(HypervisorError, match="listing the domains failed"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", refuse_stop))


def test_warnings_of_virsh_are_not_read_as_part_of_the_domain(virsh: Path) -> None:
    asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on another net", refuse_stop))
    assert "undefine c-m1" in virsh.with_name("virsh.log").read_text()


def test_a_domain_that_cannot_be_removed_is_an_error_with_the_reason(virsh: Path) -> None:
    virsh.with_name("virsh.refuses").touch()
    with pytest.raises(HypervisorError, match=r"removing the domain c-m1 failed on qemu:///system: (.|\n)*it is busy"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net", refuse_stop))


def test_a_domain_of_another_stack_stays(virsh: Path) -> None:
    with pytest.raises(HypervisorError, match="that this stack did not create"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of d on net", refuse_stop))
    assert "undefine" not in virsh.with_name("virsh.log").read_text()
