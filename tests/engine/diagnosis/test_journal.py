"""What the checks of `status` leave in the journal of etcd."""

import pytest

from tests.engine.conftest import lab
from tests.engine.helpers.releases import LAST, release

NAMES = ("m1", "m2", "m3")


@pytest.mark.soak
def test_status_leaves_no_rejected_connection_in_the_journal_of_etcd(stack, machines):
    # Before 3.7, `etcdctl endpoint status` opens a second connection, and sometimes closes it during the handshake.
    lab("release", LAST)
    # Current releases log a connection without any handshake only at this level.
    stack.configure({"release": release(LAST), "settings": {"log_level": "debug"}})
    stack.up()
    count = "journalctl --sync; journalctl -u etcd | grep -c 'rejected connection' || true"
    before = {name: machines.run(name, count) for name in NAMES}
    stack.operation("status")
    assert {name: machines.run(name, count) for name in NAMES} == before
