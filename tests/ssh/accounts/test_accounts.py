"""The steps for users, with their real scripts and a real member of each minor version."""

import asyncio
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError, ScriptError
from etcd_cluster.apply.accounts import apply_account_step
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.accounts import with_accounts
from etcd_cluster.plan.accounts.order import plan_restored_accounts
from etcd_cluster.ssh.script import FOLDER, Script
from etcd_cluster.state.desired import DesiredUser
from tests.engine.conftest import VERSION
from tests.etcd.cases import EACH_RELEASE
from tests.etcd.tls_member import Running
from tests.helpers.directory import Place
from tests.helpers.generated_observations import confirmed
from tests.helpers.users import ADMIN, CALICO, PATRONI
from tests.ssh.real_host import member_on_host

pytestmark = pytest.mark.engine
# The common name of the certificate with which `Running` asks.
CLIENT = DesiredUser(name="server.crt", read=("-read/",), write=("/own/", "/odd[", "/'$(x)~"))


class Host:
    """A directory as the host of the member. Implements what these steps need of `Hosts`."""

    def __init__(self, member: Running, place: Place) -> None:
        self.member, self.place = member, place

    async def run(self, name: str, script: Script, _: float | None = None) -> str:
        done = self.place.run(script.name, **script.values)
        if done.returncode:
            raise ScriptError(name, script.name, done.returncode, done.stderr)
        return done.stdout

    def converge(self, *users: DesiredUser, authentication: bool = True) -> list[str]:
        """The steps that were done. As after a restore, they delete all other users."""
        seen, desired = confirmed(1)
        keys = {"client_port": self.member.member.ports.client, "authentication": authentication, "users": users}
        desired = copy_with(desired, **keys | {"limits": copy_with(desired.limits, observe=60)})
        done = []
        while steps := plan_restored_accounts(now := asyncio.run(with_accounts(seen, desired, self)), desired):
            assert isinstance(steps, tuple), steps
            assert steps[0].action not in done
            asyncio.run(apply_account_step(steps[0], now, desired, self))
            done.append(steps[0].action)
        return done

    def as_root(self, *arguments: str) -> None:
        ssl = self.member.home / "ssl"
        done = self.member.etcdctl(f"--cert={ssl}/tools.crt", f"--key={ssl}/tools.key", *arguments)
        assert done.returncode == 0, done.stderr

    def can(self, *arguments: str) -> bool:
        done = self.member.etcdctl(*arguments)
        assert done.returncode == 0 or "denied" in done.stderr or "authentication failed" in done.stderr, done.stderr
        return done.returncode == 0


@pytest.fixture(params=EACH_RELEASE)
def host(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Host]:
    with member_on_host(request.param, tmp_path) as (member, place):
        yield Host(member, place)


def test_users_become_the_desired_ones_whatever_was_changed_by_hand(host: Host) -> None:
    users = (ADMIN, CLIENT, PATRONI)
    login = ("--user=patroni:s3cret", "put", "/service/a", "1")
    assert host.converge(*users)[-1] == "turn authentication on"
    assert [host.can("put", "--", key, "1") for key in ("/own/a", "/odd[a", "/'$(x)~a")] == [True] * 3
    assert [host.can("put", "--", key, "1") for key in ("/own", "/odd\\", "-read/a", "/service/a")] == [False] * 4
    assert (host.can("get", "--", "-read/a"), host.can(*login)) == (True, True)

    grant = ("role", "grant-permission", "etcd-cluster:server.crt")
    for keys in (["--prefix", ""], ["--from-key", "z"], ["one key"], ["a", "b\\"], ["--prefix", "ü/"]):
        host.as_root(*grant, "read", *keys)
    host.as_root(*grant, "readwrite", "--prefix", "--", "-read/")
    host.as_root("user", "delete", "patroni")
    for name in ("patroni", "Jane Doe"):
        host.as_root("user", "add", name, "--no-password")
    assert [step.partition(" the permission")[0] for step in host.converge(*users)] == [
        "give patroni",
        "set the password of patroni",
        "revoke from server.crt",
        r"delete the user Jane\x20Doe",
    ]
    assert (host.can("get", "z"), host.can("put", "--", "-read/a", "1"), host.can(*login)) == (False, False, True)

    # Now the server certificate is root, so it does not show that authentication is on.
    changed = (DesiredUser(name=CLIENT.name, has_all=True), copy_with(PATRONI, password=SecretStr("other")))
    assert "turn authentication on" not in host.converge(ADMIN, *changed)
    assert not host.can(*login)
    assert host.converge(authentication=False) == ["turn authentication off"]
    assert host.can("put", "anything", "1")


@pytest.mark.parametrize("host", [VERSION], indirect=True)
def test_tools_that_are_not_root_turn_nothing_on_and_use_the_installed_certificate_if_they_are_denied(
    host: Host,
) -> None:
    ssl = host.place.root / "ssl"
    shutil.copy(ssl / "server.crt", ssl / "tools.crt")
    with pytest.raises(OperationError, match="no host has a tools certificate for root"):
        host.converge(ADMIN, CALICO)
    assert host.can("put", "anything", "1")

    host.as_root("auth", "enable")
    with pytest.raises(AssertionError, match="the users of etcd cannot be read"):
        host.converge(authentication=False)
    shutil.copytree(host.member.home / "ssl", host.place.root / "credentials/new")
    host.place.upload("credentials/new/.sums", "")
    assert host.converge(authentication=False) == ["turn authentication off"]


def test_no_script_sends_the_request_that_crashes_etcd_3_4() -> None:
    scripts = [Script(path.stem).text for path in FOLDER.rglob("*.sh")]
    assert scripts
    assert not [text for text in scripts if "auth status" in text]
