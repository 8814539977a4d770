"""docs/patroni.md, word for word, on an empty host. Only its packages are copied: machines reach no registry."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from etcd_cluster.config.rules.compaction import NOTHING_COMPACTS
from tests.engine.adoption_clusters import SHARED, shared_folder
from tests.engine.conftest import Machines, lab, made
from tests.engine.members import named, set_members
from tests.engine.stack import PROJECT, Stack

pytestmark = pytest.mark.soak
PAGE = (PROJECT / "docs/patroni.md").read_text()
RELEASES = re.search(r"^\| (.*) \| works", PAGE, re.MULTILINE)[1].split(", ")
LEADER = "/service/orders/leader"


@pytest.fixture(scope="module")
def machines(the_lab: None):  # noqa: ARG001
    with made("page", 2) as those:
        yield those


def block(language: str, machines: Machines) -> str:
    host = machines.machines[1]
    [text] = re.findall(f"```{language}\n(.*?)```", PAGE, re.DOTALL)
    return text.replace("10.20.0.7", host["address"]).replace("<host key of db1>", host["host_key"])


def install_packages(machines: Machines) -> None:
    place, shared = Path(lab("patroni").strip()).parents[1], shared_folder(machines)
    shutil.copytree(place / "env", shared / "env", symlinks=True)
    shutil.copytree(next(place.glob("venv/lib/*/site-packages")), shared / "libraries")
    for release in RELEASES:
        options = ["--quiet", "--no-deps", "--target", shared / release]
        subprocess.run([place / "venv/bin/pip", "install", *options, f"patroni=={release}"], check=True)
    machines.run(
        "m2",
        "useradd --system --create-home --home-dir /var/lib/postgresql postgres && "
        f"mkdir -p /opt/patroni/bin /usr/lib/postgresql {place} && ln -s {SHARED}/env /usr/lib/postgresql/15 && "
        f"ln -s {SHARED}/env {place}",  # PostgreSQL has the path of its time zones built in
    )
    use_release(machines, RELEASES[0])


def use_release(machines: Machines, release: str) -> None:
    for name in ("patroni", "patronictl"):
        start = f'PYTHONPATH={SHARED}/{release}:{SHARED}/libraries exec python3 {SHARED}/{release}/bin/{name} "$@"'
        machines.run("m2", f"printf '#!/bin/sh\\n%s\\n' '{start}' | install /dev/stdin /opt/patroni/bin/{name}")


def assert_takes_leader_key(machines: Machines) -> None:
    wait = f"for _ in $(seq 60); do etcdctl get {LEADER} | grep -qx db1 && exit; sleep 1; done; exit 1"
    done = machines.attempt("m1", f"etcdctl del {LEADER} || exit; {wait}")
    assert done.returncode == 0, machines.run("m2", "journalctl -u patroni -n 60")


def assert_each_release_works(machines: Machines, check: str) -> None:
    for release in reversed(RELEASES):
        use_release(machines, release)
        machines.run("m2", "systemctl restart patroni")
        assert_takes_leader_key(machines)
        machines.run("m2", check)


def test_the_page_leads_to_a_patroni_that_follows_its_cluster(stack: Stack, machines: Machines) -> None:
    install_packages(machines)
    machines.run("m2", f"set -e\n{block('sh', machines)}")
    keys = {key.partition(":")[2]: value for key, value in yaml.safe_load(block("yaml", machines)).items()}
    check = keys["clients"]["patroni"]["check"]
    set_members(stack, machines, named("m1"))
    stack.configure(keys)
    assert NOTHING_COMPACTS not in stack.up()
    assert_takes_leader_key(machines)
    assert_each_release_works(machines, check)

    machines.run("m2", "echo 'etcd3: {password: wrong}' >/etc/patroni/wrong.yml")
    assert "authentication failed" in machines.attempt("m2", check).stderr
    process = machines.run("m2", "rm /etc/patroni/wrong.yml && systemctl show -p MainPID patroni")
    stack.secret("clients.patroni.password", "#it's\"a:%s\\n$new{one")
    stack.up()
    assert_takes_leader_key(machines)

    authority = {"generation": 2, "revoke_former": "now"}
    stack.configure({"authentication": False, "settings": {}, "certificates": {"clients": [], "authority": authority}})
    assert NOTHING_COMPACTS in stack.up()
    assert_takes_leader_key(machines)
    assert machines.run("m2", "systemctl show -p MainPID patroni") == process
    assert_each_release_works(machines, check)
