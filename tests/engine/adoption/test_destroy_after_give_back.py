"""`pulumi destroy` after an adoption. The former etcd shares /opt/etcd with this program."""

import shutil
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import PROJECT, Stack

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
RELEASE = "/opt/etcd/releases/v3"
FILES = "find /opt/etcd -path /opt/etcd/data -prune -o ! -type d -printf '%p %l\\n' | sort"


class Adopted(NamedTuple):
    stack: Stack
    machines: Machines
    former_files: list[str]


@pytest.fixture(scope="module")
def adopted(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Adopted]:
    folder = tmp_path_factory.mktemp("adopted")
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
            "adoption-shared", machines, folder, release=release(VERSION), adopt=adopt, on_leave="delete_data"
        )
        stack.up()
        yield Adopted(stack, machines, before)
        stack.forget()


def test_a_protected_cluster_keeps_the_record_of_its_adoption(adopted: Adopted) -> None:
    stack = adopted.stack
    before = stack.urns()
    [marker] = [urn for urn in before if urn.endswith("protect_data")]
    stack.pulumi("state", "protect", marker, "--yes")
    refused = stack.run("destroy", "--yes", "--skip-preview")
    stack.pulumi("state", "unprotect", marker, "--yes")
    assert refused.code != 0
    assert f'resource "{marker}" cannot be deleted' in refused.text
    assert before - stack.urns() == set()


def test_a_destroy_keeps_the_links_releases_and_snapshots_of_the_former_etcd(adopted: Adopted) -> None:
    stack, machines, before = adopted
    for name in former.addresses(machines):
        machines.run(name, "bash /opt/etcd/former/give-back")
    stack.pulumi("destroy", "--yes", "--skip-preview")
    assert former.on_all(machines, FILES) == before
    former.on_all(machines, "systemctl restart etcd")
    assert "adoption" in former.former_etcdctl(machines, "get before")
