"""Hosts whose sudo waits for a DNS server that is down (ansible/ansible#20858) are slow, not lost."""

import re

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.screens import paste, shown, status
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

SLOW_SUDO = r"""printf '#!/bin/sh\nsleep 41\nexec /usr/bin/sudo "$@"\n' | install /dev/stdin /usr/local/bin/sudo"""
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
