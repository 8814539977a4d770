"""Commands that Pulumi runs from the state use the logins of the current configuration."""

import asyncio
import json
from typing import Any

import asyncssh
import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.cli.backups import last_backup
from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import current_config, export
from etcd_cluster.stack.current_config import parse_spec
from etcd_cluster.stack.logins import configured_login
from etcd_cluster.stack.roster import read_member_roster, read_roster, with_configuration
from etcd_cluster.state.desired import Desired, DesiredMember, SshAccess
from etcd_cluster.workflows.members.leave import leave_cluster
from tests.components.stacks import RELEASE, existing, host_key
from tests.helpers.runs import run
from tests.helpers.world import world
from tests.stack.exports import exported

KEY = asyncssh.generate_private_key("ssh-ed25519").export_private_key().decode()


def printed(**keys: Any) -> str:
    """The output of `pulumi config --json --show-secrets`."""
    written = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3"), **keys}
    values = {key: value if isinstance(value, str) else json.dumps(value) for key, value in written.items()}
    return json.dumps(
        {f"etcd-cluster:{key}": {"value": value, "secret": key == "ssh"} for key, value in values.items()}
    )


def recorded(name: str = "m2", place: int = 2, **host: Any) -> DesiredMember:
    """A member as its stack recorded it."""
    address = f"192.0.2.{20 + place}"
    access = SshAccess(address=address, user="previous", host_key=host_key(place), port=2222, **host)
    return DesiredMember(name=name, address=address, host=access, host_identity="one")


def test_a_member_gets_its_user_key_port_and_jump_host_from_the_configuration() -> None:
    jump = {"address": "192.0.2.9", "user": "through", "host_key": host_key(9)}
    spec = parse_spec(printed(ssh={"private_key": KEY, "jump": jump}), "c")
    assert spec
    now = configured_login(recorded(private_key="previous"), spec)
    assert (now.user, now.port) == ("root", 22)
    assert now.private_key
    assert now.private_key.get_secret_value() == KEY
    assert now.jump
    assert (now.jump.address, now.jump.user, now.jump.private_key) == ("192.0.2.9", "through", now.private_key)


def test_another_address_for_ssh_is_used_at_once() -> None:
    members = existing("m1", "m2", "m3")
    members["m2"]["ssh_address"] = "198.51.100.22"
    spec = parse_spec(printed(members=members), "c")
    assert spec
    assert configured_login(recorded(), spec).address == "198.51.100.22"
    assert with_configuration(Desired(cluster="c", stack="s", members=(recorded(),)), "m2", spec).target(
        "m2"
    ).address == ("192.0.2.22")


def test_a_removed_member_gets_the_configured_key_and_keeps_its_recorded_user() -> None:
    spec = parse_spec(printed(ssh={"private_key": KEY}), "c")
    assert spec
    now = configured_login(recorded("m9", 9, private_key="wrong"), spec)
    assert (now.user, now.port) == ("previous", 2222)
    assert now.private_key
    assert now.private_key.get_secret_value() == KEY


def test_the_key_of_a_vm_is_not_in_the_configuration() -> None:
    spec = parse_spec(printed(), "c")
    assert spec
    vm = copy_with(recorded(private_key="made by Pulumi"), data_volume=True)
    assert configured_login(vm, spec) == vm.host


def test_the_id_of_a_restored_cluster_can_have_only_digits() -> None:
    spec = parse_spec(printed(restored_cluster="4190581883240112"), "c")
    assert spec
    assert spec.restored_cluster == "4190581883240112"


def test_a_configuration_of_another_cluster_is_not_used() -> None:
    assert parse_spec(printed(), "other") is None


def test_a_member_does_not_leave_if_it_cannot_join_again_with_the_new_release(monkeypatch) -> None:
    place = world(3)
    run(place)
    place.held = set()
    spec = parse_spec(printed(release=RELEASE | {"version": "3.7.3"}), "c")
    assert spec
    monkeypatch.setattr("etcd_cluster.stack.export.export_stack", lambda *_, **__: {})
    monkeypatch.setattr("etcd_cluster.stack.roster.read_current_spec", lambda _: spec)
    roster, notes = read_member_roster(place.wanted, "m2")
    with pytest.raises(RefusalError, match=r"m2 cannot join with etcd 3\.7\.3, because the other members run 3\.6"):
        asyncio.run(leave_cluster("m2", roster, place, notes))
    assert "m2" in place.listed
    asyncio.run(leave_cluster("m2", roster, place))
    assert "m2" not in place.listed


def test_the_last_backup_uses_the_logins_of_the_configuration_and_the_members_of_its_last_run(monkeypatch) -> None:
    monkeypatch.setattr(current_config, "read_spec", lambda *_: parse_spec(printed(), "c"))
    # A run that was interrupted may have recorded members that never ran.
    newest = Desired(cluster="c", stack="s", members=(recorded(), recorded("m3", 3)))
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: exported(newest))
    now = last_backup.COMMAND.action.refresh(None, Desired(cluster="c", stack="s", members=(recorded(),)))
    assert [(target.name, target.host.user) for target in now.members] == [("m2", "root")]


@pytest.mark.parametrize(("name", "keys"), [("", [1, 7, 3]), ("m1", [1, 7, 3]), ("m2", [1, 2, 3])])
def test_the_written_key_of_a_reinstalled_host_is_used_before_a_run_has_recorded_it(
    monkeypatch: pytest.MonkeyPatch, name: str, keys: list[int]
) -> None:
    """Not by the member that leaves this host, and not for m3: its previous host is at another address."""
    members = existing("m1", "m2", "m3")
    members["m2"]["host_key"] = host_key(7)
    members["m3"] |= {"host_key": host_key(8), "address": "192.0.2.99"}
    monkeypatch.setattr(current_config, "read_spec", lambda *_: parse_spec(printed(members=members), "c"))
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: {})
    desired = Desired(cluster="c", stack="s", members=tuple(recorded(f"m{place}", place) for place in (1, 2, 3)))
    now = read_roster(desired, name)
    assert [one.host.host_key for one in now.members] == [*map(host_key, keys)]
