"""The files on every host that depend on the list of members. UPDATE_GOLDEN=1 rewrites the golden files."""

import pytest

from etcd_cluster.etcd.firewall import ClusterFiles, Networks, cluster_files, files_digest
from etcd_cluster.etcd.members import Member, Ports
from tests.etcd.cases import GOLDEN
from tests.helpers.golden import agrees_with

THREE = [Member(name=f"m{number}", address=f"192.0.2.{10 + number}") for number in (3, 1, 2)]
PORTS = Ports(client=12379, peer=12380, metrics=12381)
BOTH = [
    Member(name="y", address="2001:db8::11", ports=PORTS),
    Member(name="x", address="192.0.2.11", ports=PORTS),
    Member(name="", address="192.0.2.12", ports=PORTS),  # added to the cluster, never started
]
CASES: dict[str, ClusterFiles] = {
    "open": cluster_files(THREE, Networks()),
    "narrow": cluster_files(
        BOTH,
        Networks(
            client=("10.0.0.0/8", "10.1.0.0/16", "10.0.0.0/8", "2001:db8::/32", "198.51.100.7/32"),
            metrics=("203.0.113.0/24",),
        ),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_files_match_the_golden_files(case: str) -> None:
    texts = CASES[case]
    assert agrees_with(GOLDEN / "firewall" / f"{case}.nft", texts.firewall + "\n")
    assert agrees_with(GOLDEN / "firewall" / f"{case}.hosts", texts.hosts + "\n")
    assert agrees_with(GOLDEN / "firewall" / f"{case}.endpoints", texts.endpoints + "\n")


def test_the_firewall_never_blocks_ssh_or_other_ports() -> None:
    for texts in CASES.values():
        drops = [line for line in texts.firewall.splitlines() if "drop" in line]
        assert len(drops) == 1
        assert drops[0].strip().startswith("tcp dport {")
        assert "policy accept" in texts.firewall


def test_the_digest_is_empty_without_files_and_changes_with_the_members() -> None:
    assert files_digest("\n") == ""
    assert cluster_files(THREE, Networks()).digest == cluster_files(reversed(THREE), Networks()).digest
    assert cluster_files(THREE[:2], Networks()).digest != CASES["open"].digest


def test_firewalld_and_ufw_get_the_sources_of_the_table_also_during_a_restore() -> None:
    def openings(**keys: object) -> list[str]:
        table = cluster_files([Member(name="m1", address="192.0.2.1")], Networks(**keys)).firewall
        return [line.removeprefix("# open ") for line in table.splitlines() if line.startswith("# open ")]

    assert openings() == []
    assert openings(opens_host=True) == openings(opens_host=True, closed=True) == ["2379 0.0.0.0/0", "2380 192.0.2.1"]
    narrow = openings(opens_host=True, client=("10.0.0.0/8", "2001:db8::/32"), metrics=("10.0.0.9/32",))
    assert narrow == ["2379 192.0.2.1", "2379 10.0.0.0/8", "2380 192.0.2.1", "2381 10.0.0.9"]
