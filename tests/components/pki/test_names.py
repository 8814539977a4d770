"""Members are named as their hosts: also in upper case, and with dots."""

import json

import pytest

from tests.components.stacks import RELEASE, VIRTUAL, existing, virtual
from tests.helpers.program import run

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


@pytest.mark.slow
def test_further_names_reach_server_certificates_and_endpoints_and_change_no_vm_and_no_setting() -> None:
    members = virtual("m1", "m2", "m3")
    before = run(VIRTUAL | {"members": members})
    own = {"names": ["M1", members["m1"]["address"], "2001:DB8::0:1"], "endpoint_name": "One.example.org."}
    shared = {"names": ["*.example.org", "198.51.100.1"]}
    after = run(VIRTUAL | {"members": members | {"m1": members["m1"] | own}, "certificates": shared})
    first, second = (after[f"c-{name}-credentials-server-request"].inputs for name in ("m1", "m2"))
    assert first["dnsNames"] == ["*.example.org", "localhost", "m1", "one.example.org"]
    assert first["ipAddresses"] == sorted(["127.0.0.1", members["m1"]["address"], "198.51.100.1", "2001:db8::1"])
    assert second["dnsNames"] == ["*.example.org", "localhost", "m2"]
    rollout = json.loads(after["c-rollout"].inputs["stdin"]["value"])
    assert [member.get("endpoint_name") for member in rollout["members"]] == ["one.example.org", None, None]
    for name in ("domain", "files", "credentials-peer-request", "preflight", "lifecycle-guard"):
        assert after[f"c-m1-{name}"].inputs == before[f"c-m1-{name}"].inputs
