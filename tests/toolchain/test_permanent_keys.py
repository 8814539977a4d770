"""The SSH keys of a cluster, with the real engine: mocks run no hooks."""

from tests.helpers.blocks import printed_blocks
from tests.helpers.wrapping import one_line
from tests.toolchain.stack import Stack

PROGRAM = """
    from etcd_cluster.components.common.base_component import Component
    from etcd_cluster.components.hosts.permanent_keys import permanent_key
    from etcd_cluster.components.stack.recorded_state import read_recorded_state

    permanent_key("c-login-key", Component("a:b:Parent", "parent"), read_recorded_state("c", "c", wants_stack=True))
"""
UP = ("up", "--yes", "--skip-preview")


def test_a_key_cannot_be_replaced_but_is_destroyed_with_its_stack(stack: Stack) -> None:
    stack.program(PROGRAM)
    stack.up()
    key = stack.resources()["c-login-key"]
    for arguments in (("preview", "--replace"), (*UP, "--target-replace")):
        refusal = one_line(stack.run(*arguments, key["urn"], succeeds=False).text)
        assert "c-login-key cannot be replaced" in refusal
        assert "again without --replace" in refusal

    stack.run("state", "taint", "--yes", key["urn"])
    [untaint] = printed_blocks(stack.up(succeeds=False), "pulumi state ")
    assert key["urn"] in untaint
    stack.run("state", "untaint", "--yes", key["urn"])
    stack.up()
    assert stack.resources()["c-login-key"]["id"] == key["id"]
    stack.destroy()
