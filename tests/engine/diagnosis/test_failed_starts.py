"""Each release of etcd fails to start in many ways, and `status` names the cause.

With RECORD_JOURNALS=1, the journals are written to tests/state/journals, where quick tests read them.
"""

import json
import os
import re
from pathlib import Path

import pytest

from tests.engine.conftest import lab, made
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.stack import Stack
from tests.soak.events import VERSIONS, release
from tests.state.failed_starts import FAILED_STARTS, JOURNALS, UNIT_FILE

pytestmark = pytest.mark.soak

SAVE = "systemctl stop etcd && cp -a /opt/etcd /root/sound"
MEND = f"""
systemctl stop etcd; systemctl stop other; systemctl reset-failed; umount /opt/etcd/data
rm -rf {UNIT_FILE} /opt/etcd && cp -a /root/sound /opt/etcd && systemctl daemon-reload
"""
HAS_FAILED = "systemctl show etcd -P SubState | grep auto-restart"


@pytest.mark.parametrize("version", VERSIONS)
def test_status_names_the_cause_of_each_failed_start(version: str, the_lab: None, tmp_path: Path) -> None:  # noqa: ARG001
    lab("release", version)
    journals, wrong = {}, {}
    with made("starts", 1) as machines:
        stack = Stack("starts", tmp_path, machines.config("test", release=release(version)))
        stack.secret("ssh.private_key", machines.key)
        stack.up()
        machines.run("m1", SAVE)
        for name, start in FAILED_STARTS.items():
            machines.run("m1", f"set -e; cd /opt/etcd; {start.fault}; systemctl start --no-block etcd")
            wait_until(name, lambda: machines.attempt("m1", HAS_FAILED).returncode == 0, 60)
            [host] = json.loads(stack.operation("observe").stdout)["hosts"]
            journals[name] = {"unit": host["unit"], "journal": host["journal"].splitlines()}
            machines.attempt("m1", "systemctl restart etcd")  # the next attempt must not begin while `status` looks
            [member] = json.loads(stack.attempt_operation("status", "--json").stdout)["members"]
            if not re.search(start.on_host or start.in_journal, member["health"]):
                wrong[name] = member["health"]
            machines.run("m1", MEND)
        stack.forget()
    if os.environ.get("RECORD_JOURNALS"):
        (JOURNALS / f"{version[:3]}.json").write_text(json.dumps(journals, indent=1) + "\n")
    assert wrong == {}
