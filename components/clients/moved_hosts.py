"""Refuses to move a client along with the member on whose host it runs, unless the user says so."""

from collections.abc import Collection, Mapping
from typing import Any

from etcd_cluster.advice.actions import UP, set_key_actions
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.ssh import recorded_member
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import LibvirtMember, SshMember
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.client_hosts.hosts import client_host_name, machine_fingerprint
from etcd_cluster.state.desired import Delivered
from etcd_cluster.state.recorded import RecordedMember

DEFAULT_LOGIN = {"address": "", "host_key": "", "user": "root", "port": 22}


def refuse_moved_clients(
    spec: ClusterSpec, state: RecordedState, replaced: Collection[str]
) -> None:
    """Raise RunError if a client uses the SSH settings of a member that moves to another host.

    The client on the previous host would be locked out, and the new host would get its private key.
    A reinstalled host keeps its address, and so its clients.
    """
    for client_name, client in spec.clients_with_hosts.items():
        for name in sorted(client.hosts.keys() & replaced):
            member, recorded = spec.members[name], recorded_member(name, state)
            delivered = state.rollout.client_hosts.get(client_host_name(client_name, name))
            if client.hosts[name].address or not (delivered and recorded):
                continue
            if _leaves_client(member, recorded, delivered):
                place = ("clients", client_name, "hosts", name)
                problem = (
                    f"{name} moves from {recorded.address} to {member.address}, and "
                    f"{key_path(place)} does not say on which of these hosts the client runs"
                )
                fix = [_login_option(place, recorded.host, "the client stays on the previous host")]
                if isinstance(member, SshMember):
                    new_login = {**dict(member), "address": member.login_address}
                    fix.append(_login_option(place, new_login, "the client moves too"))
                else:  # a VM has no host key yet
                    problem += (
                        ". To move it to the VM, first let it stay, and later remove its login"
                    )
                raise messages.RefusedRunError(problem_with_fix(problem, fix))


def _leaves_client(
    member: SshMember | LibvirtMember, recorded: RecordedMember, client: Delivered
) -> bool:
    """Return whether the member gets a VM or another address, and not its client's host."""
    if isinstance(member, LibvirtMember):
        return True
    machine = machine_fingerprint(str(member.login_address), member.host_key)
    return recorded.address != str(member.address) and client.machine != machine


def _login_option(place: Place, login: Mapping[str, Any], when: str) -> FixOption:
    keys = {key: login[key] for key, default in DEFAULT_LOGIN.items() if login[key] != default}
    note = "Add `key`, `identity_file`, `jump` or `proxy_command` if that host needs one."
    return fix_option(*set_key_actions(place, keys), UP, when=when, note=note)
