"""Connections to hypervisors, with a fake virsh. tests/vm/test_hypervisors.py has the real one."""

import asyncio
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.hosts.libvirt.preflight import refuse_unfit_hypervisors
from etcd_cluster.config.parse import parse
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, recorded_state, virtual
from tests.config.fixtures import FakeFiles

URI = "qemu+ssh://root@hv1.example/system"
UNKNOWN = "Host key verification failed.: Connection reset by peer"


@pytest.fixture
def check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def with_errors(errors: str, uri: str = URI, *, is_new: bool = False, **more) -> None:
        (tmp_path / "virsh").write_text(f'#!/bin/sh\necho "$3" >>"$0.uri"\necho "{errors}" >&2\nexit 1\n')
        (tmp_path / "virsh").chmod(0o755)
        hypervisors = {"hv": VIRTUAL["hypervisors"]["hv"] | {"uri": uri}}
        config = VIRTUAL | {"members": virtual("m1"), "hypervisors": hypervisors, **more}
        spec = parse(config, files=FakeFiles())
        state = {} if is_new else recorded_resources(spec)
        asyncio.run(refuse_unfit_hypervisors(spec, recorded_state(resources=state)))

    monkeypatch.setenv("PATH", str(tmp_path))
    return with_errors


@pytest.mark.parametrize(
    ("errors", "refusal"),
    [
        (UNKNOWN, r"has an unknown SSH host key\.\nTo fix this:\n.*run:\n +ssh root@hv1.example true\n"),
        (f"REMOTE HOST IDENTIFICATION HAS CHANGED!\n{UNKNOWN}", "has another SSH host key"),
        ("root@hv1.example: Permission denied (publickey).", "refuses the SSH credentials"),
        ("ssh: connect to host hv1.example port 22: No route to host", "is unreachable: No route to host"),
        (
            "virt-ssh-helper: cannot connect to 'libvirt-sock': Connection refused",
            "accepts the SSH connection, but libvirt",
        ),
    ],
)
def test_a_refusal_has_the_hypervisor_and_the_cause(check, errors: str, refusal: str) -> None:
    with pytest.raises(pulumi.RunError, match=rf"the hypervisor hv \(hv1.example\) {refusal}"):
        check(errors)


@pytest.mark.parametrize(("errors", "query"), [(UNKNOWN, "knownhosts=/etc/keys"), ("nc: not found", "socket=/run/s")])
def test_an_error_that_only_virsh_may_have_is_a_warning(check, capsys, tmp_path: Path, errors: str, query: str) -> None:
    check(errors, f"{URI}?{query}")
    assert errors in capsys.readouterr().err
    assert (tmp_path / "virsh.uri").read_text() == f"{URI}?{query}&no_tty=1\n"


def test_nothing_is_checked_without_probe_or_in_a_run_without_changes_on_this_machine(check, tmp_path: Path) -> None:
    check(UNKNOWN, "qemu:///system")
    check(UNKNOWN, is_new=True, probe=False)
    assert not (tmp_path / "virsh.uri").exists()


def test_a_new_vm_needs_the_programs_and_the_libvirt_of_this_machine(check, tmp_path: Path) -> None:
    errors = "error: Failed to connect socket to libvirt-sock: No such file or directory"
    with pytest.raises(pulumi.RunError, match=r"(?s)lacks mkisofs.*apt install genisoimage"):
        check(errors, "qemu:///system", is_new=True)
    (tmp_path / "mkisofs").touch(0o755)
    with pytest.raises(pulumi.RunError, match="lacks xsltproc"):  # without it, volumes are readable by all
        check(errors, "qemu:///system", is_new=True)
    (tmp_path / "xsltproc").touch(0o755)
    with pytest.raises(pulumi.RunError, match=r"the hypervisor hv does not answer: .*\nStart libvirt"):
        check(errors, "qemu:///system", is_new=True)
