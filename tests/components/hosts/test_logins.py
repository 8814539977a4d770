"""Which logins use pulumi-command, and that commands get the same login from the state and from the configuration."""

import json

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.stack.logins import configured_login
from etcd_cluster.state.desired import Desired
from tests.components.stacks import RELEASE, existing, host_key
from tests.helpers.program import run

JUMP = {"address": "gate.example.org", "host_key": host_key(9), "key": "gate"}
SSH = {
    "private_key": "-----BEGIN of all\n",
    "private_keys": {"gate": "-----BEGIN of the gate\n"},
    "sudo_password": "common-password",
    "sudo_passwords": {"m3": "own-password"},
    "jump": JUMP,
}
LOGINS = {
    "m1": {},
    "m2": {"user": "ops@example.org"},
    "m3": {"user": "ops", "proxy_command": "connect %h"},
    "m4": {"jump": JUMP | {"via": [{"address": "198.51.100.9", "host_key": host_key(8)}]}},
    "m5": {"identity_file": "~/.ssh/id-cert.pub"},
}


@pytest.mark.slow
def test_only_logins_that_pulumi_does_not_know_are_relayed_and_their_secrets_stay_secret(tmp_path) -> None:
    members = {name: keys | LOGINS[name] for name, keys in existing(*LOGINS).items()}
    config = {"name": "c", "release": RELEASE, "members": members, "ssh": SSH, "probe": False}
    (tmp_path / "main.py").write_text(
        f"import pulumi, etcd_cluster\nkeys = {config!r}\n"
        "keys['ssh']['sudo_passwords']['m3'] = pulumi.Output.secret('own-password')\n"
        "etcd_cluster.Cluster('c', **keys)\n"
    )
    program = run({}, program=tmp_path / "main.py")
    assert [name for name in LOGINS if program[f"c-{name}-install"].type == "command:remote:Command"] == ["m1"]
    connection = program["c-m1-install"].inputs["connection"]["value"]
    assert "of all" in str(connection["privateKey"])
    assert "of the gate" in str(connection["proxy"]["privateKey"])
    plain = [value for one in program.values() for value in one.inputs.values() if isinstance(value, str | list)]
    assert "-password" not in str(plain)

    desired = Desired.model_validate(json.loads(program["c-rollout"].inputs["stdin"]["value"]))
    spec = parse(config, secrets=["ssh"])
    assert [member.host for member in desired.members] == [configured_login(one, spec) for one in desired.members]
    assert desired.target("m3").host.sudo_password.get_secret_value() == "own-password"
    assert [len(member.host.with_jump_hosts) for member in desired.members] == [2, 2, 1, 3, 2]
