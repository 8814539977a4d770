"""Advice for a cluster whose keys are arguments, which commands cannot read."""

from datetime import UTC, datetime

import pytest

from etcd_cluster.advice.actions import Again
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.late import parse_arguments
from etcd_cluster.plan.restore.participants import refuse_unreachable_hosts
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.client_copies import expiry_warnings
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.unreachable import RECORD_LOGIN
from tests.helpers.desired_states import with_last_run
from tests.helpers.generated_observations import confirmed
from tests.helpers.wrapping import one_line
from tests.stack.two_clusters import wanted


def fix_of_restore(m3: Unreachable) -> Fix:
    seen = Observation(hosts=confirmed()[0].hosts[:2], unreachable=(m3,))
    return refuse_unreachable_hosts(seen, wanted("events")).fix


def test_a_restore_leaves_a_reinstalled_host_out_because_it_cannot_learn_its_key() -> None:
    first, _ = fix_of_restore(Unreachable(name="m3", reason="another key", has_other_host_key=True))
    assert (first.when, first.actions) == ("you have reinstalled m3", (Again(add=("--lost", "m3")),))


def test_a_restore_shows_how_to_record_another_login() -> None:
    assert RECORD_LOGIN in fix_of_restore(Unreachable(name="m3", reason="denied", refused=True))
    assert RECORD_LOGIN not in fix_of_restore(Unreachable(name="m3", reason="off"))


def test_copies_are_replaced_from_the_folder_of_their_cluster() -> None:
    previous, renewed = datetime(2030, 1, 1, tzinfo=UTC), datetime(2031, 1, 1, tzinfo=UTC)
    state = with_last_run(wanted("events"), clients={"api": renewed}, client_copies={"api": previous})
    [warning] = expiry_warnings(state, 0)
    assert f"from {Folders('s', 'events').clients / 'api'}, and of ca.crt" in one_line(str(warning))


def test_an_error_in_an_argument_has_no_command_for_the_file_of_the_stack() -> None:
    with pytest.raises(InvalidConfigError, match="Set the content of the key file, not its name") as error:
        parse_arguments("Cluster('c')", {"ssh": {"private_key": "~/.ssh/id"}}, {}, [])
    assert "pulumi config set" not in str(error.value)
