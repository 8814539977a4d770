"""Builds the SSH connection settings of hosts. Each value depends only on the Outputs it uses."""

from collections.abc import Callable

import pulumi
from pydantic import SecretStr

from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.remote.host import SshLogin
from etcd_cluster.config.client_hosts import ClientHostConfig
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.routes import Hop, host_route, jump_route
from etcd_cluster.config.spec import ClusterSpec

ReadHost = Callable[[ClusterSpec], SshMember | ClientHostConfig]
ReadHop = Callable[[ClusterSpec], Hop]
ReadJump = Callable[[ClusterSpec], Hop | None]


def host_login(
    late: LateSpec, place: Place, declared: ReadHost, *, address: pulumi.Input[str]
) -> SshLogin:
    """Return the SSH connection settings for the host at the configuration path `place`."""

    def route(spec: ClusterSpec) -> Hop:
        return host_route(spec.configuration.ssh, str(place[-1]), declared(spec), address="")

    jump_place = (*place, "jump") if declared(late.spec).jump else ("ssh", "jump")
    host_key = late.value(lambda known: route(known).host_key, (*place, "host_key"))
    jump = _jump_login(late, lambda spec: route(spec).jump, [jump_place])
    return _login(late, route, address, host_key, jump)


def vm_jump_login(late: LateSpec, hypervisor: str) -> SshLogin | None:
    """Return the SSH connection settings of the jump host for this hypervisor's VMs, if any."""

    def route(spec: ClusterSpec) -> Hop | None:
        return jump_route(spec.configuration.ssh, spec.hypervisors[hypervisor].jump)

    return _jump_login(late, route, [])


def _jump_login(late: LateSpec, read: ReadJump, places: list[Place]) -> SshLogin | None:
    """Return the SSH settings of the jump host that `read` finds in the spec, or None."""
    if read(late.spec) is None:
        return None

    def jump(spec: ClusterSpec) -> Hop:
        hop = read(spec)
        assert hop is not None  # noqa: S101  no Output decides this
        return hop

    address = late.value(lambda known: jump(known).address, *places)
    host_key = late.value(lambda known: jump(known).host_key, *places)
    earlier = _jump_login(late, lambda spec: jump(spec).jump, [])
    return _login(late, jump, address, host_key, earlier)


def _login(
    late: LateSpec,
    read: ReadHop,
    address: pulumi.Input[str],
    host_key: pulumi.Input[str],
    jump: SshLogin | None,
) -> SshLogin:
    hop = read(late.spec)
    return SshLogin(
        address=address,
        port=hop.port,
        user=hop.user,
        host_key=host_key,
        private_key=_secret(late, lambda spec: read(spec).private_key, hop.key_place),
        jump=jump,
        key_name=hop.key_name,
        identity_file=hop.identity_file,
        agent=hop.agent,
        proxy_command=hop.proxy_command,
        has_own_proxy=hop.has_own_proxy or None,
        sudo_password=_secret(late, lambda spec: read(spec).sudo_password, hop.password_place),
        password_name=hop.password_name,
    )


def _secret(
    late: LateSpec, read: Callable[[ClusterSpec], SecretStr | None], place: Place
) -> pulumi.Output[str] | None:
    """Return the secret at the configuration path `place`, or None if it is not set."""

    def text(spec: ClusterSpec) -> str:
        secret = read(spec)
        if secret is None:
            problem = f"{late.title}: the Output of {key_path(place)} has no value."
            raise messages.run_error(f"{problem}\nGive it a value, or remove that argument")
        return secret.get_secret_value()

    return None if read(late.spec) is None else late.value(text, place)
