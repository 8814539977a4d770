"""No unit or configuration file of an etcd causes a traceback."""

import asyncio
import base64

import pytest

from etcd_cluster.observe.adoption.former_etcd import with_former_etcd
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.observed import ObservedHost
from tests.helpers.desired_states import desired
from tests.helpers.machines import printed
from tests.parsers.mutations import assert_no_traceback

pytestmark = pytest.mark.slow

DESIRED = desired(3)
OWN_UNIT = "LoadState=loaded\nActiveState=active\nSubState=running\nResult=success\nNRestarts=2\nMainPID=7\n"
# What adoption_process.sh prints.
PROCESS = {
    "pid": "7",
    "unit": "MainPID=7\nFragmentPath=/etc/systemd/system/etcd.service\n"
    "DropInPaths=/etc/systemd/system/etcd.service.d/a.conf\nRequiredBy=patroni.service\n",
    "cgroup": "0::/system.slice/etcd.service",
    "mounts": "/\n/\n/\n/",
    "owner": "0:0 root",
    "arguments": "etcd\0--name\0m1\0--cert-file=ssl/m1.crt\0--client-cert-auth",
    "variables": "ETCD_DATA_DIR=/var/lib/etcd\0ETCD_NAME=m1",
    "file_text": "name: m1\ncipher-suites: [a, b]\npeer-transport-security:\n  cert-file: m1.crt\n  allowed-cn: m1\n",
}


class Host:
    """A host on which only adoption_process.sh prints something."""

    def __init__(self, values: dict[str, str]) -> None:
        self.lines = [f"{key} {base64.b64encode(value.encode()).decode()}" for key, value in values.items()]

    async def run(self, _name: str, script: Script, _seconds: object) -> str:
        return "\n".join(self.lines) if script.name == "adoption_process" else ""


def observe(unit: str = OWN_UNIT) -> object:
    return parse_host(DESIRED.member("m1"), printed({"clock": "1.5", "unit": unit}))


def test_the_unit_of_a_member() -> None:
    assert_no_traceback(lambda unit: isinstance(observe(unit), ObservedHost), OWN_UNIT, count=200)


@pytest.mark.parametrize("part", ["unit", "cgroup", "arguments", "variables", "file_text"])
def test_the_unit_and_the_options_of_an_etcd_to_adopt(runner: asyncio.Runner, part: str) -> None:
    host = observe()

    def read(text: str) -> bool:
        values = PROCESS | {part: text, "file": "/etc/etcd.yml" if part == "file_text" else ""}
        if part == "cgroup":
            values["pid"] = "8"  # only a process outside the unit is named by its cgroup
        return isinstance(runner.run(with_former_etcd(host, DESIRED, Host(values), 1)), ObservedHost)

    assert_no_traceback(read, PROCESS[part], count=200)
