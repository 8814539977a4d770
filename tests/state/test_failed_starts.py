"""The journals that etcd 3.5 to 3.7 have written on machines show the cause, also without other facts."""

import json
import re

import pytest

from etcd_cluster.advice.actions import rebuild_action
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Unit
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import DOWN, changed
from tests.state.failed_starts import FAILED_STARTS, JOURNALS


@pytest.mark.parametrize("name", FAILED_STARTS)
@pytest.mark.parametrize("minor", ["3.5", "3.6", "3.7"])
def test_the_cause_is_named_and_only_damaged_data_get_a_rebuild(minor: str, name: str) -> None:
    recorded = json.loads((JOURNALS / f"{minor}.json").read_text())[name]
    seen, desired = confirmed()
    failed = DOWN | {"unit": Unit(**recorded["unit"]), "journal": "\n".join(recorded["journal"])}
    [issue] = health_issues(changed(seen, "m2", **failed), desired)
    assert re.search(FAILED_STARTS[name].in_journal, issue.message), issue.message
    assert issue.fix
    assert any(rebuild_action("m2") in fix_option.actions for fix_option in issue.fix) == name.endswith("damaged")
