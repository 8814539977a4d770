"""What the host of a client finds for the name of a member."""

import pytest

from etcd_cluster.apply.client_hosts.names import name_fault
from etcd_cluster.etcd.members import Member

MEMBERS = [Member(name=f"m{n}", address=f"192.0.2.{n}", endpoint_name=f"e{n}") for n in (1, 2)]


@pytest.mark.parametrize(
    ("answer", "fault"),
    [
        ("closed 192.0.2.1", ""),
        ("open 198.51.100.1", ""),
        ("closed ", "e1 has no address"),
        ("open 192.0.2.2", "e1 has the address of m2, 192.0.2.2"),
        ("closed 127.0.1.1", "e1 is 127.0.1.1, where port 2379 does not answer"),
    ],
)
def test_a_name_needs_the_address_of_its_member_or_one_that_forwards(answer: str, fault: str) -> None:
    assert name_fault(MEMBERS[0], answer, MEMBERS) == fault
