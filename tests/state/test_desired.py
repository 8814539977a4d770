from etcd_cluster.common.copies import copy_with
from tests.helpers.desired_states import desired


def test_a_copy_with_other_members_has_no_cached_values_of_the_previous_members() -> None:
    three = desired(3)
    assert len(three.voters) == 3
    two = copy_with(three, members=three.members[:2])
    assert [member.name for member in two.voters] == ["m1", "m2"]
    assert three == desired(3)
