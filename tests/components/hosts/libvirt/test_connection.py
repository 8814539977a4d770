"""Connections to hypervisors, with a fake virsh. tests/vm/test_hypervisors.py has the real one."""

import asyncio
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.hosts.libvirt.connection import refuse_unreachable_hypervisors
from etcd_cluster.config.parse import parse
from tests.components.stacks import VIRTUAL, virtual
from tests.config.fixtures import FakeFiles

URI = "qemu+ssh://root@hv1.example/system"
UNKNOWN = "Host key verification failed.: Connection reset by peer"


@pytest.fixture
def check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def with_errors(errors: str, uri: str = URI, **more) -> None:
        (tmp_path / "virsh").write_text(f'#!/bin/sh\necho "$3" >"$0.uri"\necho "{errors}" >&2\nexit 1\n')
        (tmp_path / "virsh").chmod(0o755)
        hypervisors = {"hv": VIRTUAL["hypervisors"]["hv"] | {"uri": uri}}
        config = VIRTUAL | {"members": virtual("m1"), "hypervisors": hypervisors, **more}
        asyncio.run(refuse_unreachable_hypervisors(parse(config, files=FakeFiles())))

    monkeypatch.setenv("PATH", str(tmp_path))
    return with_errors


@pytest.mark.parametrize(
    ("errors", "refusal"),
    [
        (UNKNOWN, "has an unknown SSH host key. Run 'ssh root@hv1.example true'"),
        (f"REMOTE HOST IDENTIFICATION HAS CHANGED!\n{UNKNOWN}", "has another SSH host key"),
        ("root@hv1.example: Permission denied (publickey).", "refuses the login"),
        ("ssh: connect to host hv1.example port 22: No route to host", "is unreachable: No route to host"),
        ("virt-ssh-helper: cannot connect to 'libvirt-sock': Connection refused", "accepts the login, but libvirt"),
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


def test_nothing_is_checked_on_this_machine_or_without_probe(check, tmp_path: Path) -> None:
    check(UNKNOWN, "qemu:///system")
    check(UNKNOWN, probe=False)
    assert not (tmp_path / "virsh.uri").exists()
