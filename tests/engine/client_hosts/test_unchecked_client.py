"""A run has written the endpoints of a client, and has ended before its check."""

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import named, set_members
from tests.engine.helpers.stack import Stack

SAVE_FILES = "cd /var/lib/etcd-cluster/*/ && mkdir pending && cp -a record.json /etc/app/* pending"


@pytest.mark.soak
def test_a_member_stays_while_the_client_can_get_its_endpoint_back(machines: Machines, stack: Stack) -> None:
    client = {"hosts": {"m2": None}, "directory": "/etc/app", "check": "test ! -e /root/broken", "timeout": "2s"}
    stack.configure({"clients": {"app": client}, "certificates": {"clients": []}, "allow": ["even_size"]})
    stack.up()
    previous = machines.run("m2", "cat /etc/app/endpoints")
    machines.run("m2", f"{SAVE_FILES} && cut -d, -f2- pending/endpoints >/etc/app/endpoints && touch /root/broken")
    set_members(stack, machines, named("m2", "m3"))
    assert "has its previous files again" in stack.failed_up()
    assert machines.run("m2", "cat /etc/app/endpoints") == previous
    assert machines.run("m1", "systemctl is-active etcd") == "active\n"
    machines.run("m2", "rm /root/broken")
    stack.up()
    assert machines.run("m2", "cat /etc/app/endpoints") == previous.partition(",")[2]
