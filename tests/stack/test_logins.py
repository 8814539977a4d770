"""The login to a host that has left the configuration or the program."""

from pydantic import SecretStr

from etcd_cluster.config.logins import Ssh
from etcd_cluster.stack.logins import removed_host_access, with_recorded_login
from etcd_cluster.state.desired import DesiredMember, SshAccess

OLD, NEW = SecretStr("old"), SecretStr("new")
OWN = {"password_name": "m4", "key_name": "own", "has_own_proxy": True}


def login(secret: SecretStr, **more: object) -> SshAccess:
    common = {"address": "192.0.2.1", "user": "ops", "host_key": "key", "proxy_command": "old"}
    return SshAccess(**common, private_key=secret, sudo_password=secret, **more)


def test_a_removed_member_gets_what_has_changed_for_all_hosts_and_keeps_its_own() -> None:
    ssh = Ssh(sudo_password=NEW, proxy_command="new")
    shared = removed_host_access(ssh, "m4", login(OLD))
    assert (shared.sudo_password, shared.proxy_command, shared.private_key) == (NEW, "new", None)
    assert removed_host_access(ssh, "m4", login(OLD, **OWN)) == login(OLD, **OWN)
    assert removed_host_access(Ssh(sudo_passwords={"m4": NEW}), "m4", login(OLD, **OWN)).sudo_password == NEW


def test_in_a_program_it_gets_the_newest_shared_secrets_and_not_those_of_another_host() -> None:
    logins = {"m5": login(OLD), "m1": login(NEW), "m4": login(SecretStr("other"), **OWN)}
    records = [DesiredMember(name=name, address="", host=logins[name], host_identity="") for name in logins]
    assert with_recorded_login(records[0], records).host == login(NEW)
