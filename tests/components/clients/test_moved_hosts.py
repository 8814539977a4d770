"""A client on the host of a member does not follow that member to another host, unless the user says so."""

import json

import pulumi
import pytest

from etcd_cluster.components.clients.moved_hosts import refuse_moved_clients
from etcd_cluster.config.parse import parse
from etcd_cluster.state.client_hosts.hosts import client_host_name, machine_fingerprint
from etcd_cluster.state.recorded import LOCAL_COMMAND, ROLLOUT, VACATE
from tests.components.stacks import VIRTUAL, existing, host_key, recorded_state, virtual
from tests.helpers.wrapping import one_line

PREVIOUS = existing("m1")["m1"]
MOVED = PREVIOUS | {"address": "192.0.2.99", "host_key": host_key(9)}


def check(member: dict, client_host: dict, client_on: dict = PREVIOUS) -> None:
    login = {"address": PREVIOUS["address"], "host_key": PREVIOUS["host_key"], "user": "root", "port": 22}
    stdin = json.dumps({"members": [{"name": "m1", "address": PREVIOUS["address"], "host": login}]})
    machine = machine_fingerprint(client_on["address"], client_on["host_key"])
    delivered = {"machine": machine, "endpoints": [], "certificate": "", "expires": None}
    stdout = json.dumps({"cluster_id": "c1", "client_hosts": {client_host_name("app", "m1"): delivered}})
    outputs = {f"-m1{VACATE}": {"stdin": stdin}, ROLLOUT: {"stdout": stdout}}
    recorded = recorded_state(
        resources={f"urn::c{end}": {"type": LOCAL_COMMAND, "outputs": outputs[end]} for end in outputs}
    )
    clients = {"app": {"directory": "/etc/app", "hosts": {"m1": client_host}}}
    spec = parse(VIRTUAL | {"members": {"m1": member}, "clients": clients})
    refuse_moved_clients(spec, recorded, ["m1"])


def test_the_refusal_offers_both_hosts() -> None:
    with pytest.raises(pulumi.RunError) as refusal:
        check(MOVED, {})
    stays, moves = one_line(str(refusal.value)).split("If the client moves too")
    assert f"clients.app.hosts.m1.address {PREVIOUS['address']}" in stays
    assert "clients.app.hosts.m1.address 192.0.2.99" in moves


def test_a_member_that_becomes_a_vm_does_not_take_its_client_along() -> None:
    with pytest.raises(pulumi.RunError, match=f"clients.app.hosts.m1.address {PREVIOUS['address']}"):
        check(virtual("m1")["m1"], {})


@pytest.mark.parametrize("host", [PREVIOUS, MOVED], ids=["stays", "moves"])
def test_a_client_host_with_its_own_address_is_not_ambiguous(host: dict) -> None:
    check(MOVED, {"address": host["address"], "host_key": host["host_key"]})


def test_a_reinstalled_host_keeps_its_clients() -> None:
    check(PREVIOUS | {"host_key": host_key(9)}, {})


def test_a_member_can_return_to_the_host_on_which_its_client_has_stayed() -> None:
    check(MOVED, {}, client_on=MOVED)
