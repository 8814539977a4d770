"""Two histories of tests/walk/test_circular_advice.py on machines. The administrator does what is printed."""

from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, made
from tests.engine.helpers.members import ETCDCTL
from tests.soak.administrator import Administrator
from tests.soak.events import DAMAGE, STOP
from tests.soak.hosts import Hosts
from tests.soak.site import PATIENCE, UP, Site
from tests.soak.walk import plain_configuration

pytestmark = pytest.mark.soak


@pytest.fixture
def site(the_lab: None, tmp_path: Path) -> Iterator[Site]:  # noqa: ARG001
    with made("deadends", 4) as machines:
        hosts = Hosts(machines)
        config = plain_configuration(hosts, VERSION)
        config["limits"]["connect"] = "5s"
        site = Site(hosts, tmp_path, config, print)
        try:
            yield site
        finally:
            site.remove()


def test_a_learner_that_has_never_started_blocks_no_rebuild_of_a_damaged_voter(site: Site) -> None:
    site.members["m4"] = site.hosts.member("m4")
    assert site.run(*UP).code == 0
    # What a rebuild leaves if it is killed after "add m2 as a learner". No kill can hit that moment for certain.
    own_id = '$(grep -oP \'"member_id": "\\K\\w+\' /opt/etcd/identity.json)'
    leave = f"{ETCDCTL} member remove {own_id}"
    for command in (f"until {leave}; do sleep 1; done", "systemctl disable --now etcd; systemctl reset-failed"):
        site.hosts.run("m2", command)
    site.hosts.run("m2", "cd /opt/etcd && rm -r data/member identity.json initial.yml")
    add = f"{ETCDCTL} member add m2 --learner --peer-urls https://{site.members['m2']['address']}:2380"
    assert site.hosts.run("m1", f"until {add}; do sleep 1; done").returncode == 0
    site.hosts.run("m4", f"{STOP}; {DAMAGE['log']}; systemctl start etcd")
    site.disturbed()
    assert "the data of m4 is damaged" in site.run(*UP).text
    Administrator(site).repair()
    assert site.client.lost(site.restores) == []
    assert not site.restores


def test_the_only_member_with_data_is_not_forgotten_while_it_is_off_and_removed(site: Site) -> None:
    assert site.run(*UP).code == 0
    site.settled = deepcopy(site.config)
    assert site.client.is_served(PATIENCE)
    site.client.pause()
    # Only the next write puts on the disk that an entry is committed.
    assert site.hosts.run("m1", f"{ETCDCTL} put kept always && {ETCDCTL} put next one").returncode == 0
    site.hosts.switch_off("m1")
    for name in ("m2", "m3"):
        site.hosts.reinstall(name, new_key=True)
        site.members[name] |= site.hosts.member(name)
    del site.members["m1"]
    site.disturbed(serves=False)
    for _ in range(2):
        refused = site.run(*UP)
        assert refused.code
        assert "add m1 to the configuration again" in refused.text.replace("Add m1", "add m1")
    Administrator(site).repair()
    assert "YWx3YXlz" in site.hosts.run("m2", f"{ETCDCTL} get kept").stdout
