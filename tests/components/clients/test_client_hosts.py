"""The hosts of clients in the program, with Pulumi's mocks."""

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.pki.copies import expiries_behind, in_use_after_run
from etcd_cluster.components.pki.rotation import must_check_again
from etcd_cluster.config.parse import parse
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import LOCAL_COMMAND, LastRun
from tests.components.stacks import RELEASE, VIRTUAL, existing, host_key, own_program, recorded_state, virtual
from tests.helpers.program import run

CP1 = {"address": "192.0.2.5", "host_key": host_key(5)}
CLIENTS = {"apiserver": {"kind": "kubeadm", "hosts": {"cp1": CP1, "m1": None}}}
CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1"), "clients": CLIENTS}


def declared(resource) -> dict:
    [client] = json.loads(resource.inputs["stdin"]["value"])["declared"]
    return client


@pytest.mark.slow
def test_the_host_of_a_member_on_a_vm_has_its_login_and_no_key_is_in_a_plain_input() -> None:
    program = run(VIRTUAL | {"members": virtual("m1"), "clients": CLIENTS, "probe": False})
    desired = json.loads(program["c-rollout"].inputs["stdin"]["value"])
    assert declared(program["c-rollout"])["hosts"][1]["login"] == desired["members"][0]["host"]
    assert declared(program["c-m1-membership"]) == declared(program["c-rollout"])
    assert json.loads(program["c-client-files"].inputs["stdin"])["places"] == [
        "apiserver on cp1: /etc/kubernetes/pki",
        "apiserver on m1: /etc/kubernetes/pki",
    ]


@pytest.mark.slow
def test_an_address_can_be_an_output_and_no_member_leaves_with_its_machine(tmp_path: Path) -> None:
    lines = (
        "address = pulumi.Stash('machine', input=' 192.0.2.5 ').input",
        f"hosts = {{'cp1': {{'address': address, 'host_key': {host_key(5)!r}}}}}",
        "clients = {'apiserver': {'kind': 'kubeadm', 'hosts': hosts}}",
        f"Cluster('c', release={RELEASE!r}, members={existing('m1')!r}, clients=clients, probe=False)",
    )
    program = run({}, {}, own_program(tmp_path, *lines))
    [host] = declared(program["c-rollout"])["hosts"]
    assert (host["login"]["address"], host["patience"]) == ("192.0.2.5", 300)
    assert not [name for name, one in program.items() if "machine" in one.trigger_dependencies]


@pytest.mark.parametrize("owner", [1000, "1000", " 1000 "])
def test_other_spellings_mean_the_same(owner: object) -> None:
    typed = {"kind": " Plain", "directory": " /etc//app/ ", "owner": owner, "hosts": {"m1": ""}}
    clean = {"directory": "/etc/app", "owner": "1000", "hosts": {"m1": {}}}
    first, second = (parse(CONFIG | {"clients": {"app": one}}).clients["app"] for one in (typed, clean))
    assert (first.on_hosts, first.hosts) == (second.on_hosts, second.hosts)


def test_a_client_has_a_certificate_beside_those_of_the_list() -> None:
    spec = parse(CONFIG | {"clients": {"patroni": None}})
    assert spec.certificates.client_names == ("admin", "apiserver", "patroni")


def test_a_host_that_is_new_since_the_phase_check_repeats_it() -> None:
    spec = parse(CONFIG | {"probe": False})
    passed = Rotation(generation=2, phase="check", accepted=("apiserver on cp1",))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("pulumi.runtime.is_dry_run", lambda: True)
        assert must_check_again(spec, passed, recorded_state())
        both = copy_with(passed, accepted=("apiserver on cp1", "apiserver on m1"))
        assert not must_check_again(spec, both, recorded_state())


@pytest.mark.parametrize(("is_behind", "year"), [(False, 2028), (True, 2027)])
def test_the_alert_has_the_date_of_a_host_that_has_missed_a_renewal(is_behind: bool, year: int) -> None:
    host = {"machine": "", "endpoints": [], "certificate": "", "expires": "2027-01-01T00:00:00Z"}
    stdout = json.dumps({"client_hosts": {"apiserver on cp1": host | {"is_behind": is_behind}}})
    recorded = recorded_state(resources={"urn::c-rollout": {"type": LOCAL_COMMAND, "outputs": {"stdout": stdout}}})
    spec = parse(CONFIG)
    renewed = {"apiserver": "2028-01-01T00:00:00Z"}
    in_use = in_use_after_run(spec, LastRun(), Rotation(), renewed, behind=expiries_behind(spec, recorded))
    assert in_use == {"apiserver": {1: datetime(year, 1, 1, tzinfo=UTC)}}
