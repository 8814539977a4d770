"""docs/patroni.md, word for word, on an empty host. Only its packages are copied: machines reach no registry."""

import re
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.config.rules.compaction import NOTHING_COMPACTS
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.adoption_clusters import shared_folder
from tests.engine.helpers.members import named, set_members
from tests.engine.helpers.patroni_hosts import PAGE, page_keys, prepare_hosts, use_release
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
RELEASES = re.search(r"^\| (.*) \| works", PAGE, re.MULTILINE)[1].split(", ")
LEADER = "/service/orders/leader"


@pytest.fixture(scope="module")
def machines(the_lab: None):  # noqa: ARG001
    with made("page", 2) as those:
        yield those


def install_releases(machines: Machines) -> None:
    python = Path(lab("patroni").strip()).parents[1] / "venv/bin/python"
    for release in RELEASES:
        options = ["--quiet", "--no-deps", "--target", shared_folder(machines) / release]
        subprocess.run([python, "-m", "pip", "install", *options, f"patroni=={release}"], check=True)


def assert_takes_leader_key(machines: Machines) -> None:
    wait = f"for _ in $(seq 60); do etcdctl get {LEADER} | grep -qx db1 && exit; sleep 1; done; exit 1"
    done = machines.attempt("m1", f"etcdctl del {LEADER} || exit; {wait}")
    assert done.returncode == 0, machines.run("m2", "journalctl -u patroni -n 60")


def assert_each_release_works(machines: Machines, check: str) -> None:
    for release in reversed(RELEASES):
        use_release(machines, "m2", release)
        machines.run("m2", "systemctl restart patroni")
        assert_takes_leader_key(machines)
        machines.run("m2", check)


def test_the_page_leads_to_a_patroni_that_follows_its_cluster(stack: Stack, machines: Machines) -> None:
    prepare_hosts(machines, "db1")
    install_releases(machines)
    keys = page_keys(machines, "db1")
    check = keys["clients"]["patroni"]["check"]
    set_members(stack, machines, named("m1"))
    stack.configure(keys)
    assert one_line(NOTHING_COMPACTS) not in one_line(stack.up())
    assert_takes_leader_key(machines)
    assert_each_release_works(machines, check)

    machines.run("m2", "echo 'etcd3: {password: wrong}' >/etc/patroni/wrong.yml")
    assert "authentication failed" in machines.attempt("m2", check).stderr
    process = machines.run("m2", "rm /etc/patroni/wrong.yml && systemctl show -p MainPID patroni")
    stack.secret("clients.patroni.password", "#it's\"a:%s\\n$new{one")
    stack.up()
    assert_takes_leader_key(machines)

    authority = {"generation": 2, "revoke_former": "now"}
    stack.configure({"authentication": False, "certificates": {"clients": [], "authority": authority}})
    stack.up()
    assert_takes_leader_key(machines)
    assert machines.run("m2", "systemctl show -p MainPID patroni") == process
    assert_each_release_works(machines, check)
