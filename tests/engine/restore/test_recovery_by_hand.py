"""The commands of docs/recovery-by-hand.md, as a person runs them, on a cluster that has lost its quorum."""

import re
from collections.abc import Iterator
from pathlib import Path
from textwrap import dedent

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.members import named, set_members, voters
from tests.engine.helpers.stack import PROJECT, Stack

COMMANDS = re.compile(r"^( *)```\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
LINE = re.compile(r"etcd-cluster:restored_cluster (\w+)")


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Two machines: without one of them, the other one has no quorum."""
    with made("recovery", 2) as those:
        yield those


@pytest.fixture
def stack(machines: Machines, tmp_path: Path) -> Iterator[Stack]:
    """Both machines are members. The stack is not destroyed, because the machines are deleted next."""
    made = Stack("recovery", tmp_path, machines.config("test", allow=["even_size"]))
    made.secret("ssh.private_key", machines.key)
    yield made
    made.forget()


def commands(section: str) -> list[str]:
    """The blocks of commands in the section of the page with this heading."""
    page = (PROJECT / "docs/recovery-by-hand.md").read_text()
    [text] = [part for part in re.split(r"^#+ ", page, flags=re.MULTILINE) if part.startswith(section)]
    return [dedent(found[2]) for found in COMMANDS.finditer(text)]


@pytest.mark.soak
def test_a_survivor_continues_alone_is_restored_and_gets_its_peer_back(stack: Stack, machines: Machines) -> None:
    [save], [stop, continue_alone] = commands("Recover a cluster"), commands("Continue")
    name_it, *restore, check = commands("Restore")
    stack.up()
    machines.run("m1", "etcdctl put key saved")
    machines.run("m2", "systemctl stop etcd && rm -r /opt/etcd/data/member")

    machines.run("m1", save)
    machines.run("m2", stop)
    assert "m1, https" in machines.run("m1", continue_alone)
    set_members(stack, machines, named("m1"))
    stack.up()
    machines.run("m1", "etcdctl put key later")

    machines.run("m1", "echo '127.0.0.1 localhost' >/etc/hosts")  # as cloud-init does at a boot
    for step in (f"cd /root && {name_it}", *restore, f"systemctl start etcd && {check}"):
        machines.run("m1", step)
    machines.run("m1", "etcdctl put served without-a-stack")
    refused = stack.run("preview")
    assert refused.code != 0
    accepted = LINE.search(refused.text)
    assert accepted, refused.text
    stack.configure({"restored_cluster": accepted[1]})
    set_members(stack, machines, named("m1", "m2"))
    stack.up()
    assert voters(machines) == ["m1", "m2"]
    assert machines.run("m2", "etcdctl get key --print-value-only").strip() == "saved"
    [known] = [one for one in stack.resources() if one["urn"].endswith("-founded")]
    assert known["outputs"]["output"] == accepted[1], "the next preview refuses every other cluster"
