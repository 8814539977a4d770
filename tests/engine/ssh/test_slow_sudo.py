"""Hosts whose sudo waits for a DNS server that is down (ansible/ansible#20858) are slow, not lost."""

import re

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import only
from tests.engine.helpers.screens import paste, shown, status
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

SLOW_SUDO = r"""printf '#!/bin/sh\nsleep 41\nexec /usr/bin/sudo "$@"\n' | install /dev/stdin /usr/local/bin/sudo"""
EXPIRE_PASSWORD = """
rm -f /usr/local/bin/sudo
useradd --create-home --shell /bin/bash late
echo 'late:open sesame' | chpasswd
chage --lastday 0 late
echo 'late ALL=(ALL) ALL' >/etc/sudoers.d/late
install -D -m 0644 /root/.ssh/authorized_keys /home/late/.ssh/authorized_keys
sed -i '1i UsePAM no' /etc/ssh/sshd_config
systemctl restart ssh
"""
DESTRUCTIVE = re.compile("restore|from a backup|pulumi destroy|another host|lost for good|no cluster")


def test_the_advice_is_to_wait_longer_and_that_works(stack: Stack, machines: Machines) -> None:
    members = machines.config("x")["members"]
    stack.configure({"members": {name: member | {"user": "admin"} for name, member in members.items()}})
    stack.up()
    for name in members:
        machines.run(name, SLOW_SUDO)
    screens = [status(stack), shown(stack.run("preview").text), shown(stack.failed_up())]
    for screen in screens:
        assert "the SSH login worked, but" in one_line(screen)
        assert not DESTRUCTIVE.search(one_line(screen))
    paste(stack, screens[0])
    stack.operation("status")


def test_a_sudo_that_waits_for_a_new_password_is_not_slow(stack: Stack, machines: Machines) -> None:
    """Without PAM, sshd accepts the key of a user whose password has expired."""
    machines.run("m1", EXPIRE_PASSWORD)
    stack.configure(only(machines, "m1", user="late") | {"limits": {"connect": "5s", "step": "20s"}})
    stack.secret("ssh.sudo_password", "open sesame")
    assert "the user late has an expired password" in one_line(shown(stack.failed_up()))
