"""A cluster of four members that was set up by hand with etcd 3.4 is adopted while a client writes to it."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import etcdctl, listed, plan
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import kill_up_at
from tests.engine.helpers.writes import writing

pytestmark = pytest.mark.soak

MOST_FAILED = 6  # a write that is under way can fail when leadership moves


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("adoption", 4) as those:
        yield those


def test_a_cluster_by_hand_is_adopted_with_what_init_writes(machines: Machines, tmp_path: Path) -> None:
    former.set_up_by_hand(machines)
    cluster_id, members = former.former_members(machines)
    _, written = former.init(machines, tmp_path / "init", "m2")
    stack = former.new_stack("adoption", machines, tmp_path)
    stack.configure(written | {"adopt": cluster_id, "adopt_without": ["gateway"], "limits": {"quiet": "4s"}})
    with former.writing_as_before(machines) as writer:
        assert "verified snapshot" in stack.up()
        client = writer.finish().everyone
    assert client.failed + client.unknown <= MOST_FAILED
    assert (stack.output("cluster_id"), listed(machines)) == (cluster_id, members)
    assert former.on_all(machines, "ps -o user= -C etcd") == ["etcd\n"] * 4
    for start in former.on_all(machines, "journalctl -u etcd -o cat | grep 'starting an etcd server' | tail -1"):
        assert '"initial-election-tick-advance":false' in start
    stack.pulumi("preview", "--expect-no-changes")
    stack.forget()


def test_a_cluster_by_hand_is_adopted_from_init_to_its_own_certificates_and_the_next_release(
    machines: Machines, tmp_path: Path
) -> None:
    former.set_up_by_hand(machines)
    cluster_id, members = former.former_members(machines)
    before = former.on_all(machines, former.FILES)

    look, written = former.init(machines, tmp_path / "init", "m2")
    assert (look.code, former.printed_losses(look.text)) == (4, ["gateway"])
    assert "started by /etc/systemd/system/etcd.service, as the user root" in look.text
    assert "certificate for clients and peers: /opt/etcd/ssl/server.pem until 21" in look.text
    assert f"pulumi config set etcd-cluster:adopt {cluster_id}" in look.text
    assert {name: keys["address"] for name, keys in written["members"].items()} == former.addresses(machines)
    assert written["settings"].items() >= {"quota": "3GiB", "election_timeout": "1500ms"}.items()
    assert "adopt" not in written
    stack = former.new_stack("adoption", machines, tmp_path)

    with former.writing_as_before(machines) as writer:
        stack.configure(written | {"adopt": cluster_id, "adopt_without": [], "settings": {}})
        refused = stack.failed_up()
        assert "etcd-cluster:settings.quota 3GiB" in refused
        assert former.printed_losses(refused) == ["gateway", "election-timeout", "initial-election-tick-advance"]
        stack.configure(written | {"adopt_without": ["gateway"]})
        assert "after a snapshot (this cannot be undone)" in plan(stack.pulumi("preview"))
        assert former.on_all(machines, former.FILES) == before

        # The first member cannot start with the unit of this program.
        for name in former.addresses(machines):
            former.occupy_metrics_port(machines, name)
        stack.configure({"preflight": {"skip": ["ports"]}, "limits": {"step": "12s"}})
        assert "was given back to its former etcd, and is healthy again" in stack.failed_up()
        programs = former.on_all(machines, "readlink /proc/$(pgrep -x etcd)/exe; ls /opt/etcd/data/*.wal | wc -l")
        assert programs == ["/opt/etcd/bin/etcd\n1\n"] * 4
        former.on_all(machines, "systemctl stop occupier")

        stack.configure({"limits": {"quiet": "4s"}})
        kill_up_at(stack, "verified snapshot")
        assert "no member can be added" in stack.up()
        assert (stack.output("cluster_id"), listed(machines)) == (cluster_id, members)
        assert (
            former.on_all(machines, "ps -o user= -C etcd; ls /opt/etcd/former/files/opt/etcd")
            == ["etcd\ncfg\nssl\n"] * 4
        )
        machines.run("m2", "cmp /opt/etcd/ssl/server.pem /opt/etcd/ssl/server.crt")  # for clients on the host
        stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
        with_former_files = writer.finish().everyone

    with writing(stack) as writer:
        stack.configure({"adopted_certificates": "replace"})
        assert "the check passed" in stack.up()
        assert "phase 'sign'" in stack.up()
        assert "phase 'done'" in stack.up()
        stack.configure({"release": release(VERSION)})
        stack.up()
        with_new_files = writer.finish().everyone

    print(with_former_files, with_new_files)  # noqa: T201
    assert all(client.failed + client.unknown <= MOST_FAILED for client in (with_former_files, with_new_files))
    assert machines.attempt("m1", f"{former.former_command(machines)} --command-timeout 1s get before").returncode
    assert etcdctl(machines, "m3", "get before")["count"] == 1
    assert {one["Status"]["version"] for one in etcdctl(machines, "m1", "endpoint status --cluster")} == {VERSION}
    assert listed(machines) == members
    stack.forget()
