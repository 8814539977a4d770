"""A new stack adopts the cluster of a stack whose state is lost, with its backups."""

import shutil
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import listed, processes
from tests.engine.helpers.stack import PROJECT, Stack
from tests.engine.helpers.writes import writing

BACKUP = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
NAMES = ("m1", "m2", "m3")


@pytest.mark.soak
def test_a_new_stack_adopts_a_cluster_with_its_backups_and_the_former_stack_cannot_change_it_any_more(
    machines: Machines, tmp_path: Path
) -> None:
    lab("restic")
    lost = Stack("before-adoption", tmp_path, machines.config("test", backup=BACKUP))
    lost.secret("ssh.private_key", machines.key)
    lost.up()
    lost.operation("backup")
    outputs, members = lost.outputs(), listed(machines)
    # As with a new stack of the same name, its folder has the only copy of the former keys.
    shutil.copytree(PROJECT / ".clients" / lost.name, PROJECT / ".clients/after-adoption", dirs_exist_ok=True)
    new = Stack("after-adoption", tmp_path, machines.config("test", restored_cluster=outputs["cluster_id"]))
    new.secret("ssh.private_key", machines.key)

    with writing(lost) as writer:
        running = processes(machines, *NAMES)
        assert f"etcd-cluster:adopt {outputs['cluster_id']}" in new.failed_up()
        new.pulumi("config", "rm", "etcd-cluster:restored_cluster")
        new.configure({"adopt": outputs["cluster_id"]})
        refusal = new.failed_up()
        assert "the hosts make backups into /srv/shared/etcd" in refusal
        assert "etcd-cluster:authentication true" in refusal
        assert "settings.auto_compaction" in refusal
        assert processes(machines, *NAMES) == running

        new.configure({"backup": BACKUP, **former.DEFAULTS_OF_LOST_STACK})
        assert "They are now in .recovery/after-adoption/clients-" in new.up()
        assert (new.output("backup_password"), listed(machines)) == (outputs["backup_password"], members)
        assert outputs["backup_password"] not in new.pulumi("stack", "export")
        new.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
        new.operation("backup")
        assert machines.run("m1", "ls /srv/shared/etcd/keys | wc -l") == "1\n"
        assert len(new.operation("backups").stdout.splitlines()) > 2

        adopted = former.on_all(machines, "cat /opt/etcd/identity.json /opt/etcd/backup/password; pgrep -x etcd")
        lost.configure({"settings": {"log_level": "warn"}})
        assert "another stack has adopted the cluster" in lost.failed_up()
        lost.remove()
        assert (
            former.on_all(machines, "cat /opt/etcd/identity.json /opt/etcd/backup/password; pgrep -x etcd") == adopted
        )
        client = writer.finish().everyone

    print(client)  # noqa: T201
    assert client.failed + client.unknown <= 3  # a write that is under way can fail when leadership moves
    shutil.rmtree(PROJECT / ".recovery" / lost.name, ignore_errors=True)
    new.forget()
