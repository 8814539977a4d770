"""Clients whose certificates do not work, or were renewed."""

import json

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import Stack


@pytest.mark.soak
def test_clients_that_members_reject_are_named_by_status_and_before_a_change(stack: Stack, machines: Machines) -> None:
    stack.set_key("certificates.leaf.validity", "365d")
    stack.up()
    m1, m2 = (machine["address"] for machine in machines.machines[:2])
    machines.run("m1", "openssl req -x509 -newkey rsa:2048 -nodes -keyout /root/x.key -out /root/x.crt -subj /CN=x")
    assert machines.attempt("m1", f"curl -k --cert /root/x.crt --key /root/x.key https://{m2}:2379/version").returncode
    rejected = f"{m1}: certificate signed by unknown authority"
    status = stack.attempt_operation("status")
    assert status.returncode == 0
    assert f"this client cannot connect: {rejected}" in status.stdout
    assert "client certificates until: admin 2" in status.stdout

    stack.set_key("certificates.authority.renew", "400d")
    stack.set_key("certificates.leaf.validity", "400d")
    output = stack.up()
    assert f"these clients cannot connect to test because of a certificate: {rejected}" in output
    assert "warning: the certificate of the client apiserver was renewed" in output

    [expiry] = json.loads(stack.attempt_operation("status", "--json").stdout)["expiring"]
    _, confirm, _ = expiry["fix"][0]["actions"]
    stack.set_key(confirm["key"], confirm["value"])
    assert "was renewed" not in stack.up()
    assert "was renewed" not in stack.attempt_operation("status").stdout
