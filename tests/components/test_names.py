"""Members are named as their hosts: also in upper case, and with dots."""

import json

import pytest

from tests.components.stacks import RELEASE, existing
from tests.program import run

NAMES = ("DXHJZW146", "db2.example.org", "m3")


@pytest.mark.slow
def test_a_member_has_its_host_name_in_resources_certificates_settings_and_commands() -> None:
    program = run({"name": "c", "release": RELEASE, "members": existing(*NAMES)})
    for name in NAMES:
        request = program[f"c-{name}-credentials-server-request"].inputs
        assert request["subject"]["commonName"] == name
        assert request["dnsNames"] == sorted(["localhost", name])
        assert f'name: "{name}"' in program[f"c-{name}-files"].inputs["etcd.yml"]
        assert f" join {name} " in program[f"c-{name}-membership"].inputs["create"]
    rollout = json.loads(program["c-rollout"].inputs["stdin"]["value"])
    assert [member["name"] for member in rollout["members"]] == sorted(NAMES)
