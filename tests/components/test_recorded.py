"""The resources of stacks of earlier releases. Without an alias, another name or parent replaces them."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.version import VERSION
from tests.components.recorded import released
from tests.components.stacks import PREVIOUS, RELEASE, VIRTUAL, existing, host_key, virtual
from tests.helpers.program import run, run_release
from tests.helpers.released import V0_6_0, V0_7_0, V0_8_0, V0_9_0, V0_10_0, VERSIONS, checkout

# Written once, by the program of 39062f2: `released` of its resources. Never write it again.
GOLDEN = Path(__file__).parent / "golden/recorded.json"
PROGRAMS: dict[str, dict[str, Any]] = {
    "existing hosts": {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3")},
    "a release that is pushed": {
        "name": "c",
        "release": {"version": "3.6.16", "directory": "tests/components/golden/release"},
        "members": existing("m1"),
        "ssh": {"jump": {"address": "192.0.2.9", "user": "jump", "host_key": host_key(9)}},
    },
    "VMs": VIRTUAL | {"members": virtual("m1", "m2", "m3"), "certificates": {"clients": ["backup"]}},
}
TIMING = {"heartbeat_interval": "200ms", "election_timeout": "2s"}  # an input of the preflight, since 0.7.0


# The directory with the settings and scripts of a member: another script changes its name, and restarts no member.
# The digest `restart` covers the unit, which has changed in 0.11.0.
DIGESTS = re.compile(r'(\\"(settings|restart)\\": \\")[0-9a-f]{16}')


def same_scripts(resources: dict[str, Any]) -> dict[str, Any]:
    """The resources as if their members had the same scripts and unit."""
    return json.loads(DIGESTS.sub(r"\g<1>any", json.dumps(resources)))


def with_one_year(config: dict[str, Any]) -> dict[str, Any]:
    """The configuration with the lifetime that was the default until 0.10.0. Another one renews the certificates."""
    return config | {"certificates": config.get("certificates", {}) | {"leaf": {"validity": "365d"}}}


def test_members_do_not_restart_again_for_their_unit_or_their_settings() -> None:
    program = run(PROGRAMS["existing hosts"], PREVIOUS)
    members = json.loads(program["c-rollout"].inputs["stdin"]["value"])["members"]
    assert members[0]["revision"]["restart"] == "69d0444e11aab8cb"


@pytest.mark.parametrize("of", PROGRAMS)
def test_a_stack_of_the_first_release_keeps_all_its_resources(of: str) -> None:
    recorded = same_scripts(json.loads(GOLDEN.read_text())[of])
    now = same_scripts(released(run(with_one_year(PROGRAMS[of]), PREVIOUS)))
    if of != "VMs":  # without a stored key, `relay` uploads and installs. Neither type of resource has a `delete`
        for name in [name for name in recorded if name.startswith("command:remote:")]:
            before, relayed = recorded.pop(name), now[f"command:local:Command {name.split()[1]}"]
            assert (relayed["parent"], relayed["triggers"][0]) == (before["parent"], before["triggers"][0])
    assert {name: now.get(name) for name in recorded} == recorded


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commit", "settings"),
    [(V0_6_0, {}), (V0_7_0, TIMING), (V0_8_0, TIMING), (V0_9_0, TIMING), (V0_10_0, TIMING)],
    ids=["0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0"],
)
def test_vms_of_a_release_keep_their_resources_and_their_reserved_addresses(
    commit: str, settings: dict[str, str], tmp_path: Path
) -> None:
    config = PROGRAMS["VMs"] | {"settings": {"extra": {"max-learners": 2}, **settings}}
    before = run_release(checkout(tmp_path, commit), config)
    recorded = same_scripts(released(before))
    assert "vm-address free" in recorded["command:local:Command c-m1-address"]["delete"]
    last = {"etcd_cluster_version": VERSIONS[commit], "etcd_cluster_profile": "kubernetes"}
    after = run(with_one_year(config), {"pulumi:pulumi:readStackOutputs": {"outputs": last}})
    assert after["c-m1-files"].inputs["etcd.yml"] == before["c-m1-files"].inputs["etcd.yml"]
    now = same_scripts(released(after))
    removal = now["command:local:Command c-client-files"]
    removal["delete"] = removal["delete"].replace(VERSION, VERSIONS[commit])  # this only updates the resource
    assert {name: now.get(name) for name in recorded} == recorded
