"""If a member is not healthy after a change, the run rolls this member back and changes no other member."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.broken import Breakable, DesiredState, overwrite
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing
from tests.helpers.forged import authorities, forged, stranger

pytestmark = pytest.mark.soak
HANGS = r"#!/bin/sh\nexec sleep infinity\n"
# A member with the file cut_off in its settings loses the connection to its peers as soon as it has started.
CUT_OFF = r"""[Service]
ExecStartPre=+-/usr/sbin/nft delete table inet fault
ExecStartPost=+/bin/sh -c "[ ! -e /opt/etcd/current/settings/cut_off ] || nft -f /run/fault.nft"
"""
PEERS = "tcp dport 2380 drop; tcp sport 2380 drop"
TABLE = f"""table inet fault {{
  chain in {{ type filter hook input priority -10; iif lo accept; {PEERS}; }}
  chain out {{ type filter hook output priority -10; oif lo accept; {PEERS}; }}
}}
"""
STEP = 25  # seconds


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Breakable]:
    """One cluster for all tests of this module, with a short limits.step."""
    stack = Stack("faults", tmp_path_factory.mktemp("faults"), machines.config("faults", limits={"step": "40s"}))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield Breakable(stack, machines)
    stack.forget()


@pytest.fixture
def wanted(cluster: Breakable) -> DesiredState:
    """The desired state of the stack."""
    return cluster.desired(step=STEP)


def expect_rollback(cluster: Breakable, bad: DesiredState, *, restarted: bool = True) -> str:
    """Rolls out a bad file set, and returns the output. The first member must be rolled back, the others unchanged."""
    before, file_sets = cluster.starts(), cluster.current()
    code, output = cluster.converge(bad)
    assert code == 1, output
    [name] = re.findall(r"\ds  (?:restart|update) (m\d)", output)
    assert f"converge failed. {name} was rolled back, and is healthy again. Not changed: " in output, output
    assert "\nCause: with the change, " in output, output
    assert "\nRemove the cause in the configuration" in output, output
    assert "Traceback" not in output
    assert cluster.current() == file_sets
    restarted_members = {one for one, start in cluster.starts().items() if start != before[one]}
    assert restarted_members == ({name} if restarted else set())
    return output


def test_a_binary_that_cannot_be_executed_is_rolled_back(cluster: Breakable, wanted: DesiredState) -> None:
    bad = cluster.with_changed_copy(wanted, "release", "3.6.18-torn", "truncate -s 1M etcd", restarts=True)
    for name in cluster.names:  # as after a run that was killed before it recorded the file set
        cluster.machines.run(name, "cd /opt/etcd && cp -a current/. revisions/older && ln -sfT revisions/older proved")
    output = expect_rollback(cluster, bad)
    assert "etcd does not answer clients (unit activating/auto-restart" in output
    assert "etcd.service: Main process exited" in output, output
    assert cluster.converge(wanted)[0] == 0


def test_a_binary_that_hangs_is_rolled_back(cluster: Breakable, wanted: DesiredState) -> None:
    change = f"rm etcd && printf '{HANGS}' >etcd && chmod 755 etcd"
    output = expect_rollback(
        cluster, cluster.with_changed_copy(wanted, "release", "3.6.18-hangs", change, restarts=True)
    )
    assert f"not all members became healthy within limits.step, {STEP} s" in output
    assert "etcd does not answer clients (unit activating/start" in output


@pytest.mark.parametrize("port", ["server", "peer"])
def test_an_expired_certificate_is_rolled_back_at_the_first_member(
    cluster: Breakable, wanted: DesiredState, port: str
) -> None:
    own = authorities(cluster.exported())
    bad = cluster.with_credentials(wanted, f"expired-{port}", lambda address: forged(own, address, port, expired=True))
    output = expect_rollback(cluster, bad, restarted=False)
    name = "client" if port == "server" else port
    assert f"the certificate on the {name} port is not valid: certificate has expired" in output


@pytest.mark.parametrize("is_edited", [False, True])
def test_expired_certificates_are_renewed_without_a_restart(
    cluster: Breakable, wanted: DesiredState, is_edited: bool
) -> None:
    """With an edit that etcd refuses, one member is then rolled back to the new certificates."""
    own, before = authorities(cluster.exported()), cluster.starts()

    def expired(address: str) -> dict[str, str]:
        return forged(own, address, "server", expired=True) | forged(own, address, "peer", expired=True)

    renewed = cluster.with_changed_copy(wanted, "credentials", "renewed", "true")
    if is_edited:
        renewed = cluster.with_changed_copy(
            renewed, "settings", "wrong", "echo 'log-level: x' >>etcd.yml", restarts=True
        )
    for machine in cluster.machines.machines:
        cluster.machines.run(machine["name"], f"cd /opt/etcd/current/ssl/ && {overwrite(expired(machine['address']))}")
    code, output = cluster.converge(renewed)
    assert code == is_edited, output
    assert "0 of 3 members healthy" in output
    assert ("was rolled back, and is healthy again" in output) == is_edited, output
    assert "renew the certificates of m1, m2, m3 (" in output, output
    assert sum(start != before[name] for name, start in cluster.starts().items()) == is_edited
    for member in wanted["members"]:
        store = f"/opt/etcd/credentials/{member['revision']['credentials']}"
        cluster.machines.run(member["name"], f"cp -a /opt/etcd/credentials/renewed/. {store}")
    assert cluster.converge(wanted)[0] == 0


def test_a_member_that_trusts_another_authority_is_rolled_back(cluster: Breakable, wanted: DesiredState) -> None:
    other = {"peer": stranger()}
    ca = {"peer-ca.crt": other["peer"].certificate}
    bad = cluster.with_credentials(
        wanted, "strange", lambda address: forged(other, address, "peer") | ca, restarts=True
    )
    assert "rejected connection on peer endpoint" in expect_rollback(cluster, bad)


def test_a_member_without_connection_to_its_peers_is_rolled_back(cluster: Breakable, wanted: DesiredState) -> None:
    for name in cluster.names:
        cluster.machines.run(name, f"printf %s '{TABLE}' >/run/fault.nft")
        cluster.drop_in(name, CUT_OFF)
    bad = cluster.with_changed_copy(wanted, "settings", "cut-off", "touch cut_off", restarts=True)
    output = expect_rollback(cluster, bad)
    assert "etcd reports etcdserver: no leader" in output, output
    for name in cluster.names:
        cluster.drop_in(name, "")


def test_a_used_port_is_reported_and_the_next_run_finishes_despite_a_reboot(
    cluster: Breakable, wanted: DesiredState
) -> None:
    wanted = cluster.with_changed_copy(wanted, "settings", "moved", "sed -i 's/:2381/:9381/' etcd.yml", restarts=True)
    for name in cluster.names:
        cluster.machines.run(name, "systemd-run --unit=stranger python3 -m http.server 9381 --bind 127.0.0.1")
    assert "listen tcp 127.0.0.1:9381: bind: address already in use" in expect_rollback(cluster, wanted)
    for name in cluster.names:
        cluster.machines.run(name, "systemctl stop stranger")
    with writing(cluster.stack) as writer:
        run = cluster.start(wanted | {"limits": {"step": 3 * STEP}})
        name = cluster.first_restarted(run)
        lab("machines", "kill", name, "--set", cluster.machines.name)
        lab("machines", "start", name, "--set", cluster.machines.name)
        output, _ = run.communicate(timeout=300)
        assert run.returncode == 0, output
        assert writer.finish().everyone.acknowledged > 0
    for name in cluster.names:
        assert "9381" in cluster.machines.run(name, "ss -Hltn")


def test_an_unreachable_host_is_reported_with_the_time_limit(cluster: Breakable, wanted: DesiredState) -> None:
    wanted = cluster.with_changed_copy(wanted, "settings", "waiting", "true", restarts=True)
    address = cluster.machines.machines[-1]["address"]
    chain = "add table inet deaf; add chain inet deaf out { type filter hook output priority 0; }"
    lab("run", "nft", f"{chain}; add rule inet deaf out ip daddr {address} tcp dport 22 drop")
    code, output = cluster.converge(wanted | {"limits": {"connect": 3}})
    lab("run", "nft", "delete table inet deaf")
    assert code == 3, output
    assert "m3: the TCP connection failed: no answer to SSH within 3 s" in output
