"""Edits and faults after which the SSH settings of m2 and m3 lead to each other's hosts."""

from collections.abc import Iterator
from contextlib import contextmanager

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

MIXED_UP = "the SSH settings of m2 lead to the host of m3"
WRONG_ADVICE = ("copy of", "clone of m", "systemctl", "reinstalled", "restore")


def text_of(output: str) -> str:
    """Return the messages in one line, without the stack outputs that Pulumi prints after them."""
    return one_line(output.partition("\nOutputs:")[0])


@contextmanager
def refused_edit(stack: Stack, machines: Machines) -> Iterator[None]:
    """Undo the edit of this context. Then the state and the members must be as they were."""
    written, before = stack.file.read_text(), processes(machines, "m1", "m2", "m3")
    outputs = stack.outputs()
    try:
        yield
    finally:
        stack.file.write_text(written)
    assert stack.outputs() == outputs
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    assert processes(machines, "m1", "m2", "m3") == before


def swap_ssh_settings(stack: Stack, machines: Machines) -> None:
    """Give m2 the `ssh_address` and `host_key` of m3, and the other way round. Both runs must say so."""
    members = machines.config("test")["members"]
    with refused_edit(stack, machines):
        for name, other in (("m2", "m3"), ("m3", "m2")):
            stack.set_key(f"members.{name}.ssh_address", members[other]["address"])
            stack.set_key(f"members.{name}.host_key", members[other]["host_key"])
        for output in map(text_of, (stack.run("preview").text, stack.failed_up())):
            assert MIXED_UP in output
            assert [advice for advice in WRONG_ADVICE if advice in output] == []


def swap_forwarded_ports(stack: Stack, machines: Machines) -> None:
    """The configuration stays, but SSH connections of this machine arrive at the other host."""
    m2, m3 = (machine["address"] for machine in machines.machines[1:3])
    table = f"inet swap_{machines.name}"
    rule = f"add rule {table} out tcp dport 22 dnat ip to ip daddr map {{ {m2} : {m3}, {m3} : {m2} }}"
    lab("run", "nft", f"add table {table}; add chain {table} out {{ type nat hook output priority -100; }}; {rule}")
    try:
        output = text_of(stack.attempt_operation("status").stdout)
    finally:
        lab("run", "nft", f"delete table {table}")
    assert MIXED_UP in output
    assert [advice for advice in WRONG_ADVICE if advice in output] == []
