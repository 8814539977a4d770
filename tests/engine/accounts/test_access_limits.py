"""A limit on a client's keys holds as it is written, or the run is refused."""

from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, made
from tests.engine.helpers import access
from tests.engine.helpers.releases import release
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

LDAP = "/ldap/dc=example,dc=org/"


@pytest.mark.soak
def test_a_limit_holds_or_is_refused_with_a_fix_that_works(the_lab: None, tmp_path: Path) -> None:  # noqa: ARG001
    with made("limits", 1) as machines:
        clients = {"ldap": {"access": {"write": LDAP}}, "app2": {"access": {"write": ["/app2/"]}}}
        config = machines.config("test", clients=clients, certificates={"clients": []})
        stack = Stack("limits", tmp_path, config | {"release": release(VERSION) | {"version": "3.6.17"}})
        stack.secret("ssh.private_key", machines.key)

        def can_write(client: str, key: str) -> bool:
            error = access.etcdctl(access.files_of(stack, client), access.urls(machines)["m1"], "put", key, "x").stderr
            assert not error or "permission denied" in error, error
            return not error

        refused = one_line(stack.failed_up())
        assert "the `access` of app2, ldap would not hold" in refused
        assert f"`release` to etcd {VERSION}" in refused
        stack.configure({"release": release(VERSION)})
        stack.up()
        assert can_write("ldap", f"{LDAP}a")
        assert not can_write("ldap", "/ldap/dc=example-other/a")

        stack.configure({"clients": clients | {"app": {"access": None}}})
        assert "grants no permissions" in one_line(stack.failed_up())
        stack.configure({"clients": clients | {"app": {"access": {"write": ["/app"]}}}})
        assert "so it also covers /app2/, the prefix of app2" in one_line(stack.failed_up())
        assert "app" not in access.users(machines)
        stack.configure({"clients": clients | {"app": {"access": {"write": ["/app/"]}}}})
        stack.up()
        assert can_write("app", "/app/a")
        assert not can_write("app", "/app2/a")
        stack.operation("status")
        stack.forget()
