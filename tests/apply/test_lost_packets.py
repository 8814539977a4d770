"""A health check that does not pass in time, on a network that loses large packets."""

import asyncio

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.apply.converge import converge
from tests.helpers.world import world


@pytest.mark.parametrize("is_lost", [True, False])
def test_a_bootstrap_that_fails_names_the_mtu_only_if_large_packets_are_lost(*, is_lost: bool) -> None:
    hosts = world(3)
    hosts.bad_settings = {(one.name, one.file_set.settings) for one in hosts.wanted.members}  # no member gets healthy
    hosts.loses_large_packets = is_lost
    with pytest.raises(NotHealthyError) as raised:
        asyncio.run(converge(hosts.wanted, hosts))
    assert ("the network does not carry the MTU of 1500 bytes" in str(raised.value)) == is_lost
    assert ("Set the MTU of the network interface on m1, m2, m3" in str(raised.value.fix[0])) == is_lost
