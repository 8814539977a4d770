"""Domains that a killed run left, with a fake virsh."""

import asyncio
import os
from pathlib import Path

import pytest

from etcd_cluster.components.hosts.libvirt.conflicts import remove_unrecorded
from etcd_cluster.hypervisors.virsh import HypervisorError

WARNING = "/bin/sh: warning: setlocale: LC_ALL: cannot change locale (de_DE.UTF-8)"
VIRSH = f"""#!/bin/bash
echo "{WARNING}" >&2
echo "$*" >>"$0.log"
case "$*" in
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
    return place


def test_warnings_of_virsh_are_not_read_as_part_of_the_domain(virsh: Path) -> None:
    asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on another net"))
    assert "undefine c-m1" in virsh.with_name("virsh.log").read_text()


def test_a_domain_that_cannot_be_removed_is_an_error_with_the_reason(virsh: Path) -> None:
    virsh.with_name("virsh.refuses").touch()
    with pytest.raises(HypervisorError, match=r"qemu:///system did not remove the domain c-m1: (.|\n)*it is busy"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of c on net"))


def test_a_domain_of_another_stack_stays(virsh: Path) -> None:
    with pytest.raises(HypervisorError, match="that this stack did not create"):
        asyncio.run(remove_unrecorded("qemu:///system", "c-m1", "m1 of d on net"))
    assert "undefine" not in virsh.with_name("virsh.log").read_text()
