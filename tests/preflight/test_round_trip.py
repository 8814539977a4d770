"""The preflight compares the round-trip times between members with the heartbeat interval."""

import re
import subprocess
import sys

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge.operation_input import preflight_input
from etcd_cluster.config.parse import parse
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.facts import Reach
from etcd_cluster.preflight.gather import ROUND_TRIP
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredPreflight
from tests.config.fixtures import FakeFiles, base
from tests.helpers import slow_link
from tests.helpers.host_facts import look, wanted
from tests.helpers.needs import require_root


def warnings(times: dict[str, float], **settings: str):
    reaches = tuple(
        Reach(source=pair[:2], target=pair[3:], port=2380, failure="", round_trip=time) for pair, time in times.items()
    )
    recorded = preflight_input(parse(base() | {"settings": settings}, files=FakeFiles())).as_dict()
    desired = copy_with(wanted(), preflight=DesiredPreflight.model_validate(recorded))
    return [one for one in all_findings(desired, look(reaches=reaches)) if one.check == "round_trip"]


@pytest.mark.parametrize("times", [{}, {"m1 m2": 100.0}, {"m1 m2": 400.0, "m2 m1": 0.3}], ids=str)
def test_fast_links_and_one_slow_sample_cause_no_warning(times: dict) -> None:
    assert warnings(times) == []


@pytest.mark.parametrize("longest", [100.2, 130.0, 400.0, 4500.0])
def test_all_hosts_get_the_same_values_which_are_valid_and_end_the_warning(longest: float) -> None:
    times = {"m1 m2": 0.3, "m1 m3": 100.1, "m3 m2": longest}
    found = warnings(times)
    assert [(one.host, one.level) for one in found] == [(name, "warning") for name in ("m1", "m2", "m3")]
    [text] = {one.text for one in found}
    assert "between m2 and m3" in text
    settings = dict(re.findall(r"settings\.(\w+) (\w+)", text))
    assert int(settings["election_timeout"].removesuffix("ms")) >= 10 * longest
    assert warnings(times, **settings) == []


def test_no_values_are_suggested_that_etcd_would_refuse() -> None:
    assert ["faster network" in one.fix for one in warnings({"m1 m2": 6000.0})] == [True, True]


@pytest.mark.engine
@pytest.mark.needs("ip", "ss", "unshare")
def test_the_script_reports_the_delay_of_a_real_link() -> None:
    require_root()
    script = Script("try_packets", {"TARGETS": slow_link.TARGET}).text
    argv = ["unshare", "--net", sys.executable, slow_link.__file__, "bash", "-s"]
    [line] = subprocess.check_output(argv, input=script, text=True).splitlines()
    [(target, time)] = ROUND_TRIP.findall(line)
    assert target == slow_link.TARGET
    assert float(time) >= 2 * slow_link.ONE_WAY * 1000
