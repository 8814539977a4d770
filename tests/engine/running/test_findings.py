"""What `status`, `pulumi preview` and `pulumi up` report for a cluster that only looks healthy."""

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.findings import follow, status
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import Stack

NAMES = ("m1", "m2", "m3")
WALL = "nft add table inet wall && nft 'add chain inet wall in { type filter hook input priority 0; }'"


@pytest.mark.soak
def test_all_commands_print_the_same_findings_and_up_repairs_ours(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, *NAMES)
    machines.run("m1", "systemctl disable etcd etcd-defrag.timer && chown root /opt/etcd/data/member/snap/db")
    machines.run("m2", f"{WALL} && nft add rule inet wall in iifname != lo tcp dport 2379 reject")
    machines.run("m2", "systemctl disable etcd && cp /opt/etcd/cfg/etcd.yml /root && echo '#' >>/opt/etcd/cfg/etcd.yml")
    machines.run("m3", "mount --bind /opt/etcd/data /opt/etcd/data && chmod 0 /opt/etcd/ssl/peer.key")
    ours = {("disabled", "m1"), ("unreadable_files", "m1"), ("disabled", "m2")}
    others = {("client_port", "m2"), ("changed_files", "m2"), ("passing_mount", "m3"), ("unreadable_files", "m3")}
    code, findings = status(cluster)
    assert (code, findings.keys()) == (4, ours | others)

    previewed, updated = cluster.pulumi("preview"), cluster.up()
    assert {key for key, one in findings.items() if one["words"] in previewed} == ours | others
    assert {key for key, one in findings.items() if one["words"] in updated} == others
    assert "Now: needs attention: a client port is closed" in updated
    refused = cluster.attempt_operation("reboot")
    assert (refused.returncode, findings["passing_mount", "m3"]["words"] in refused.stderr) == (3, True)
    assert processes(machines, *NAMES) == before

    machines.run("m2", "nft delete table inet wall && cat /root/etcd.yml >/opt/etcd/cfg/etcd.yml")
    machines.run("m3", "echo '/opt/etcd/data /opt/etcd/data none bind' >>/etc/fstab")
    follow(machines, findings["unreadable_files", "m3"])
    assert status(cluster) == (0, {})
