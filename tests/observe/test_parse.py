from etcd_cluster.observe.parse import parse_host
from etcd_cluster.state.observed import ObservedHost, Unreachable
from tests.helpers.desired_states import desired
from tests.helpers.machines import printed

MEMBER = desired(3).member("m1")
# As etcdctl 3.6.16 prints them.
STATUS = (
    '[{"Endpoint":"https://127.0.0.1:2379","Status":{"header":{"cluster_id":7469526473220710247,"member_id":'
    '6735609002641799648,"revision":1,"raft_term":2},"version":"3.6.16","dbSize":20480,"leader":9092964029413097340,'
    '"raftIndex":8,"raftTerm":2,"raftAppliedIndex":8,"dbSizeInUse":16384,"errors":["memberID:1 alarm:NOSPACE "]}}]'
)
MEMBERS = (
    '{"header":{},"members":[{"ID":9092964029413097340,"peerURLs":["https://192.0.2.3:2380"],"isLearner":true},'
    '{"ID":6735609002641799648,"name":"m1","peerURLs":["https://192.0.2.1:2380"],"clientURLs":["https://192.0.2.1:2379"]}]}'
)
EMPTY = {"clock": "1.5", "unit": "ActiveState=active\nSubState=running\nNRestarts=2"}


def host(**said: str) -> ObservedHost | Unreachable:
    return parse_host(MEMBER, printed(EMPTY | said))


def test_an_empty_host_has_no_member() -> None:
    seen = host()
    assert isinstance(seen, ObservedHost)
    assert (seen.current, seen.identity, seen.data, seen.status, seen.entries) == (None, None, False, None, None)
    assert seen.unit.restarts == 2


def test_ids_are_hexadecimal_as_etcdctl_prints_them() -> None:
    seen = host(status=STATUS, members=MEMBERS)
    assert isinstance(seen, ObservedHost)
    assert seen.status is not None
    assert (seen.status.member_id, seen.status.leader) == ("5d79b0b37c6339e0", "7e30b29bb0927f7c")
    assert seen.status.errors == ("memberID:1 alarm:NOSPACE ",)


def test_a_member_that_never_started_is_listed_by_its_peer_url() -> None:
    seen = host(members=MEMBERS)
    assert isinstance(seen, ObservedHost)
    assert seen.entries is not None
    assert [(entry.name, entry.learner) for entry in seen.entries] == [("m1", False), ("", True)]


def test_served_certificates_are_read_with_their_verification_errors() -> None:
    seen = host(served="client 0A 0A \npeer - 0B \npeer 0C 0C certificate has expired")
    assert isinstance(seen, ObservedHost)
    assert [(one.serial, one.wanted, one.complaint, one.is_wrong) for one in seen.served] == [
        ("0A", "0A", "", False),
        ("", "0B", "", False),
        ("0C", "0C", "certificate has expired", True),
    ]


def test_a_json_line_of_the_journal_is_reduced_to_level_message_and_error() -> None:
    seen = host(journal='{"level":"warn","ts":"t","msg":"failed to verify flags","error":"too short"}\nStopped etcd.')
    assert isinstance(seen, ObservedHost)
    assert seen.journal == "warn: failed to verify flags: too short\nStopped etcd."


def test_a_host_with_invalid_output_is_unreachable() -> None:
    for said in ("", "\n", "{}", printed(EMPTY)[:-2], printed(EMPTY | {"clock": "!"})):
        assert isinstance(parse_host(MEMBER, said), Unreachable)
    assert isinstance(host(initial="a: b"), Unreachable)
    assert isinstance(host(identity="{}"), Unreachable)


def test_only_a_voter_without_a_name_counts_as_never_started() -> None:
    members = (
        '[{"id":1,"peerURLs":["https://192.0.2.1:2380"],"name":"m1"},{"id":2,"peerURLs":["https://192.0.2.2:2380"]},'
        '{"id":3,"peerURLs":["https://192.0.2.3:2380"],"isLearner":true}]'
    )
    assert host(own_members=f"HTTP/1.0 200 OK\r\n\r\n{members}\n").unstarted_voters == ("https://192.0.2.2:2380",)
    assert host(own_members="HTTP/1.0 404 Not Found\r\n\r\n404 page not found\n").unstarted_voters == ()


def test_a_file_system_without_a_number_of_inodes_does_not_lack_any() -> None:
    assert host(disk="1000 900 200 0").lacks_inodes
    assert not host(disk="1000 900 - -").lacks_inodes
    assert not host(disk="1000 900 0 0").lacks_inodes
