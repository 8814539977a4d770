"""`vacate` for a cluster whose keys are arguments in a program."""

import asyncio

import asyncssh
import pytest
from pydantic import SecretStr

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.workflows.members.vacate import uninstall_etcd
from tests.helpers.desired_states import desired


class RefusingHosts:
    async def run(self, *_: object) -> None:
        raise UnreachableError("m1", "the login was refused", refused=True)


@pytest.mark.parametrize("kind", ["by_name", "from_arguments"])
def test_a_refused_login_names_the_key_that_the_host_has_to_allow(kind: str) -> None:
    key = asyncssh.generate_private_key("ssh-ed25519")
    [member] = desired(1).members
    login = copy_with(member.host, private_key=SecretStr(key.export_private_key().decode()))
    state = copy_with(desired(1), **{kind: True, "members": (copy_with(member, host=login),)})
    with pytest.raises(UnreachableError) as error:
        asyncio.run(uninstall_etcd("m1", state, RefusingHosts()))
    assert key.export_public_key().decode() in str(error.value)
    assert "configuration" not in str(error.value)
