"""What `authentication` and `gateway` change in the resources of a stack."""

import json
from pathlib import Path

import pytest

from etcd_cluster.components.clients import accounts
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.config.parse import parse
from etcd_cluster.etcd import files
from tests.components.stacks import RELEASE, existing, own_program, recorded_state
from tests.helpers.program import run

CONFIG = {"name": "c", "release": RELEASE | {"version": "3.6.18"}, "members": existing("m1")}
CLIENTS = {"apiserver": {"access": "all"}, "patroni": {"access": {"write": ["/service/"]}, "gateway": True}}
SECRET = "4dabf18193072939515e22adb298388d"  # marks a secret in Pulumi's inputs


def rollout_input(program) -> dict:
    stdin = program["c-rollout"].inputs["stdin"]
    assert SECRET in stdin
    return json.loads(stdin["value"])


@pytest.mark.slow
def test_the_tools_become_root_and_a_client_of_the_gateway_gets_a_password_and_no_common_name() -> None:
    program = run(CONFIG | {"authentication": True, "clients": CLIENTS})
    assert program["c-m1-credentials-tools-request"].inputs["subject"] == {"commonName": "root"}
    assert program["c-client-patroni-request"].inputs["subject"] == {"organization": "patroni"}
    assert "enable-grpc-gateway: true" in program["c-m1-files"].inputs["etcd.yml"]
    users = {user["name"]: user for user in rollout_input(program)["users"]}
    assert (users["admin"]["has_all"], "password" in users["apiserver"]) == (True, False)
    password = users["patroni"]["password"]
    assert len(password) == 64
    plain = [value for one in program.values() for value in one.inputs.values() if SECRET not in str(value)]
    assert password not in str(plain)
    assert rollout_input(program)["unused_password"] not in str(plain) + password


@pytest.mark.slow
def test_a_password_can_be_an_output(tmp_path: Path) -> None:
    lines = (
        f"clients = {CLIENTS}",
        "clients['patroni']['password'] = pulumi.Output.secret('their-own')",
        f"Cluster('c', **{CONFIG}, authentication=True, clients=clients, probe=False)",
    )
    program = run({}, program=own_program(tmp_path, *lines))
    assert rollout_input(program)["users"][-1]["password"] == "their-own"
    assert "c-client-patroni-password" not in program


@pytest.mark.parametrize(("name", "is_root"), [("root", True), ("m1-tools", False)])
def test_tools_that_were_root_stay_so_without_the_key(name: str, *, is_root: bool) -> None:
    request = {"type": recorded_keys.REQUEST, "outputs": {"subject": {"commonName": name}}}
    last_run = recorded_state(resources={"urn::c-m1-credentials-tools-request": request})
    assert accounts.with_root_tools(parse(CONFIG), last_run).root_tools == is_root


@pytest.mark.slow
def test_a_member_with_the_name_of_a_user_serves_another_one_and_restarts_for_its_gateway() -> None:
    program = run(CONFIG | {"members": existing("admin", "m2", "root"), "clients": CLIENTS})
    found = {}
    for member in rollout_input(program)["members"]:
        name, file_set = member["name"], member["revision"]
        plain = {files.CONFIG: program[f"c-{name}-files"].inputs[files.CONFIG]}
        plain[files.UNIT] = (files.HERE / files.UNIT).read_text()
        trust = dict.fromkeys(("peer-ca.crt", "client-ca.crt"), "authority\n")
        served = program[f"c-{name}-credentials-server-request"].inputs["subject"]["commonName"]
        found[served] = file_set["restart"] != files.restart_digest(file_set["release"], plain, trust)
    assert found == {"member admin": True, "m2": False, "member root": True}


@pytest.mark.slow
def test_a_new_cluster_with_limits_is_refused_on_a_release_that_ignores_them() -> None:
    with pytest.raises(AssertionError, match="the `access` of patroni would not hold"):
        run(CONFIG | {"release": RELEASE, "clients": CLIENTS})
