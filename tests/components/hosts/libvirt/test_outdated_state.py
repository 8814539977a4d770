"""VMs that the state does not have, with a fake virsh."""

import asyncio
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.hosts.hosts import check_before_vms
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.config.parse import parse
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, recorded_state, virtual

CONFIG = VIRTUAL | {"probe": False, "preflight": {"skip": ["domain"]}, "members": virtual("m1", "m2", "m3")}
VIRSH = """#!/bin/bash
echo "$*" >>"$0.log"
case "$*" in
  *list*--all*) printf 'c-abcdefgh-%s-vm\\n' m1 m2 m3 stopped ;;
  *list*) printf 'c-abcdefgh-m%s-vm\\n' 1 2 3 ;;
  *) exit 1 ;;
esac
"""


@pytest.fixture(autouse=True)
def virsh(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    place = tmp_path / "virsh"
    place.write_text(VIRSH)
    place.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(pulumi.log, "info", lambda _: None)
    return place


def check(*missing: str, last: str = "m3") -> None:
    """Checks a run on a state in which the last member lacks these resources."""
    spec = parse(CONFIG | {"members": virtual("m1", "m2", last)})
    state = recorded_resources(spec)
    state["urn::c-operator-key"] = {"type": KEY, "outputs": {"publicKeyFingerprintSha256": "SHA256:abcdefgh"}}
    for kind in missing:
        del state[f"urn::c-{last}-{kind}"]
    asyncio.run(check_before_vms(spec, recorded_state(resources=state)))


def test_a_running_vm_that_the_state_does_not_have_leaves_the_cluster_before_it_is_deleted() -> None:
    steps = r"stack import .* config rm \S+ \S+members.m3 .*pulumi up.* converge .* destroy c-\w+-m3-vm.* undefine "
    with pytest.raises(pulumi.RunError, match=f"(?s)the VM of m3 exists.*{steps}"):
        check("data", "root", "domain")


def test_a_stopped_vm_is_refused_too_because_its_disk_has_another_host_key() -> None:
    with pytest.raises(pulumi.RunError, match="the VM of stopped exists") as refusal:
        check("data", "root", "domain", last="stopped")
    assert " destroy " not in str(refusal.value)


def test_a_new_member_is_accepted() -> None:
    check("data", "root", "domain", last="new")


@pytest.mark.parametrize("missing", [(), ("domain",), ("data",)], ids=["unchanged", "killed run", "deleted volume"])
def test_libvirt_is_not_asked_about_a_recorded_member(virsh: Path, missing: tuple[str, ...]) -> None:
    check(*missing)
    assert not virsh.with_name("virsh.log").exists()
