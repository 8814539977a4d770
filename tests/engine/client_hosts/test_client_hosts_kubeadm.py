"""Two real control plane nodes follow their cluster without a manual step."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import nodes
from tests.engine.helpers.members import named, plan, set_members, voters, wait_until
from tests.engine.helpers.nodes import PKI
from tests.engine.helpers.stack import Stack, kill_tree
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NODES = ("m5", "m6")


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("kubeadm", 6) as those:
        yield those


def set_allow_privileged(machines: Machines, node: str, value: str) -> None:
    """With a value that is not valid, an API server ends at once."""
    nodes.set_flag(machines, node, f"--allow-privileged={value}")


def processes(machines: Machines) -> set[str]:
    return {f"{node} {nodes.process(machines, node)}" for node in NODES}


def restarts(machines: Machines, stack: Stack) -> int:
    """Runs `pulumi up`. Returns how many API servers have another process after it."""
    before = processes(machines)
    stack.up()
    return len(processes(machines) - before)


def assert_endpoints(machines: Machines, first: dict[str, str], *members: str) -> None:
    """The manifests are those of kubeadm, but for this flag."""
    addresses = machines.config("test")["members"]
    flag = "--etcd-servers=" + ",".join(f"https://{addresses[name]['address']}:2379" for name in members)
    for node, text in first.items():
        assert nodes.manifest(machines, node) == re.sub("--etcd-servers=.*", flag, text)


def kill_restore_while_stopped(stack: Stack) -> None:
    restore = stack.start_operation("restore", "--yes", "--from", "m2")
    assert any("s  replace the data of" in line for line in restore.stderr)
    kill_tree(restore)


def restore_twice(machines: Machines, stack: Stack, first: dict[str, str], acknowledged: set[str]) -> None:
    """The first restore is killed and given up. The second one is without m4."""
    kill_restore_while_stopped(stack)
    assert processes(machines) == {"m5 ", "m6 "}
    assert "These API servers are ready again" in one_line(stack.operation("restore", "--abort").stdout)
    assert_endpoints(machines, first, "m1", "m2", "m3", "m4")

    before = processes(machines)
    lab("machines", "kill", "m4", "--set", machines.name)
    restored = stack.operation("restore", "--yes", "--from", "m2", "--lost", "m4")
    print(restored.stderr, restored.stdout)  # noqa: T201
    result = one_line(restored.stdout)
    assert "These API servers are ready again: apiserver on m5, apiserver on m6." in result
    assert "Kubernetes: restart kube-scheduler" in result
    assert processes(machines).isdisjoint(before)
    assert_endpoints(machines, first, "m1", "m2", "m3")
    assert all(acknowledged <= nodes.config_maps(machines, node) for node in NODES)
    set_members(stack, machines, named("m1", "m2", "m3"))
    assert restarts(machines, stack) == 0
    assert voters(machines) == ["m1", "m2", "m3"]


def test_api_servers_follow_a_renewal_a_rotation_other_members_and_a_restore(machines: Machines, stack: Stack) -> None:
    nodes.install(machines, *NODES)
    client = {"kind": "kubeadm", "hosts": nodes.logins(machines, *NODES)}
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.configure({"clients": {"apiserver": client}, "limits": {"quiet": "15s"}})
    stack.up()
    assert "no API server yet" in stack.operation("status").stdout
    nodes.init(machines, "m5", stack.output("kubeadm_external_etcd"))
    nodes.join(machines, "m6", through="m5")
    first = {node: nodes.manifest(machines, node) for node in NODES}
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")

    with nodes.kubernetes_user(machines, *NODES) as report:
        certificate = machines.run("m6", f"cat {PKI}/apiserver-etcd-client.crt")
        stack.set_key("certificates.leaf.validity", "300d")
        assert restarts(machines, stack) == 0
        assert machines.run("m6", f"cat {PKI}/apiserver-etcd-client.crt") != certificate

        stack.set_key("certificates.authority.generation", "2")
        assert [restarts(machines, stack) for _ in range(4)] == [2, 0, 0, 2]
        assert stack.output("authorities")["phase"] == "done"

        set_members(stack, machines, named("m2", "m3", "m4"))
        planned = plan(stack.pulumi("preview"))
        assert planned.index("promote m4") < planned.index("update apiserver on m5") < planned.index("remove m1")
        assert "edit configmap kubeadm-config" in stack.up()
        assert_endpoints(machines, first, "m2", "m3", "m4")

        set_members(stack, machines, named("m2", "m3") | {"m4": {"rebuild": 1}})
        rebuilt = stack.up()
        assert rebuilt.index("(endpoints without m4)") < rebuilt.index("s  remove m4")
        assert_endpoints(machines, first, "m2", "m3", "m4")

        # The API server on m5 does not start any more. So m6 must keep running
        kubernetes_before = nodes.process(machines, "m6")
        set_allow_privileged(machines, "m5", "broken")
        wait_until("the API server on m5 has ended", lambda: not nodes.process(machines, "m5"))
        broken = nodes.manifest(machines, "m5")
        set_members(stack, machines, named("m1", "m2", "m3") | {"m4": {"rebuild": 1}})
        stack.configure({"clients": {"apiserver": client | {"timeout": "5s"}}, "allow": ["even_size"]})
        assert "It has its previous files again" in stack.failed_up()
        assert (nodes.manifest(machines, "m5"), nodes.process(machines, "m6")) == (broken, kubernetes_before)
        set_allow_privileged(machines, "m5", "true")
        stack.configure({"clients": {"apiserver": client}})
        stack.up()
        assert_endpoints(machines, first, "m1", "m2", "m3", "m4")
    print(f"{report['rounds']} rounds of /readyz, {len(report['acknowledged'])} writes")  # noqa: T201
    assert report["without_api_server"] == []
    acknowledged = set(report["acknowledged"])
    assert len(acknowledged) > 100
    assert acknowledged <= nodes.config_maps(machines, "m5")

    restore_twice(machines, stack, first, acknowledged)
