"""The former etcd shares /opt/etcd with this program, and keeps its files in a destroy."""

import shutil
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import PROJECT

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
RELEASE = "/opt/etcd/releases/v3"
FILES = "find /opt/etcd -path /opt/etcd/data -prune -o ! -type d -printf '%p %l\\n' | sort"


def test_a_destroy_keeps_the_links_releases_and_snapshots_of_the_former_etcd(tmp_path: Path) -> None:
    with made("shared") as machines:
        former.fetch_programs(machines)
        former.make_one_certificate(machines)
        shutil.copytree(PROJECT / release(VERSION)["directory"], former.shared_folder(machines) / "bin")
        options = {"data-dir": "/var/lib/etcd", "client-cert-auth": "true"}
        unit = former.UNIT.format(f"EnvironmentFile=/etc/etcd.env\nExecStart={RELEASE}/etcd")
        for name in former.addresses(machines):
            machines.run(name, f"mkdir -p {RELEASE} /opt/etcd/snapshots && touch /opt/etcd/snapshots/monday.db")
            machines.run(name, f"cp {former.SHARED}/bin/etcd{{,ctl}} {RELEASE} && cp -r {former.PKI} /etc/etcd")
            machines.run(name, "ln -s /etc/etcd /opt/etcd/ssl")
            former.write(machines, name, "/etc/etcd.env", former.variables(machines, name, "/opt/etcd/ssl", **options))
            former.write(machines, name, "/etc/systemd/system/etcd.service", unit)
        former.start_units(machines)
        before = former.on_all(machines, FILES)
        adopt = former.former_members(machines)[0]
        stack = former.new_stack(
            "adoption-shared", machines, tmp_path, release=release(VERSION), adopt=adopt, on_leave="delete_data"
        )
        stack.up()
        for name in former.addresses(machines):
            machines.run(name, "bash /opt/etcd/former/give-back")
        stack.pulumi("destroy", "--yes", "--skip-preview")
        assert former.on_all(machines, FILES) == before
        former.on_all(machines, "systemctl restart etcd")
        assert "adoption" in former.former_etcdctl(machines, "get before")
        stack.forget()
