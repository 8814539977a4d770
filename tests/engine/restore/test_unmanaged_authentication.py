"""Restores of a cluster from before version 0.11.0, whose configuration has no key `authentication`."""

from pathlib import Path

import pytest

from tests.engine.conftest import made
from tests.engine.helpers.restores import restore
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import V0_10_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
ENABLE_AUTHENTICATION = """
/opt/etcd/check/snapshot /srv/shared/open.db
etcdctl user add root:password && etcdctl user grant-role root root
etcdctl auth enable
cd /opt/etcd/ssl
/opt/etcd/current/bin/etcdctl --cacert client-ca.crt --cert tools.crt --key tools.key \
  --endpoints https://127.0.0.1:2379 --user root:password snapshot save /srv/shared/auth.db
gzip /srv/shared/auth.db
"""


def test_only_the_printed_option_lets_a_restore_turn_authentication_off(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    with made("unmanage", 1) as machines:
        stack = Stack("unmanaged", tmp_path, machines.config("test"))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("release"), V0_10_0)
        stack.up()
        stack.program = PROJECT
        stack.up()
        machines.run("m1", f"etcdctl put protected value\n{ENABLE_AUTHENTICATION}")
        status = stack.attempt_operation("status")
        assert (status.returncode, "get 'permission denied': m1-tools" in one_line(status.stdout)) == (4, True)

        shared = PROJECT / ".lab/machines" / machines.name / "shared"
        problems = {
            "open.db": "the restore would turn authentication off",
            "auth.db.gz": "admin, apiserver, m1-tools would get 'permission denied'",
        }
        for file, problem in problems.items():
            refused = stack.attempt_operation("restore", "--from", str(shared / file), "--yes")
            assert (refused.returncode, problem in refused.stderr) == (3, True), refused.stderr
            assert "--disable-auth" in refused.stderr
            assert "What is lost" not in refused.stderr
        restore(stack, "--from", str(shared / "auth.db.gz"), "--disable-auth")
        assert stack.operation("etcdctl", "get", "protected", "--print-value-only").stdout == "value\n"
        stack.forget()
