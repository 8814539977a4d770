"""The logins to existing hosts. Each value depends only on the Outputs that it is made of."""

from collections.abc import Callable
from dataclasses import replace

import pulumi
from pydantic import SecretStr

from etcd_cluster.components.late_spec import LateSpec
from etcd_cluster.config.client_hosts import ClientHostConfig
from etcd_cluster.config.logins import Jump, JumpHop, Ssh
from etcd_cluster.config.schema_walk import Place, key_path
from etcd_cluster.config.spec import ClusterSpec, SshMember
from etcd_cluster.remote.host import SshLogin

ReadHost = Callable[[ClusterSpec], SshMember | ClientHostConfig]


def host_login(
    late: LateSpec, place: Place, declared: ReadHost, *, address: pulumi.Input[str]
) -> SshLogin:
    """The login to the host at this place of the configuration."""
    host, name = declared(late.spec), str(place[-1])
    host_key = late.value(lambda known: str(declared(known).host_key), (*place, "host_key"))
    has_own_password = name in late.spec.ssh.sudo_passwords
    password_keys = ("sudo_passwords", name) if has_own_password else ("sudo_password",)
    return replace(
        _hop_login(late, host, address, host_key),
        jump=_jump_login(late, place, declared),
        proxy_command=late.spec.ssh.route_of(host).proxy_command,
        has_own_proxy=bool(host.proxy_command) or None,
        sudo_password=_secret(late, lambda ssh: ssh.password_of(name, host.user), password_keys),
        password_name=name if has_own_password else None,
    )


def _jump_login(late: LateSpec, host_place: Place, declared: ReadHost) -> SshLogin | None:
    host = declared(late.spec)
    if late.spec.ssh.route_of(host).jump is None:
        return None
    place = (*host_place, "jump") if host.jump else ("ssh", "jump")

    def jump(spec: ClusterSpec) -> Jump:
        configured = spec.ssh.route_of(declared(spec)).jump
        assert configured is not None  # noqa: S101  no Output decides this
        return configured

    before = None
    for hop in jump(late.spec).via:
        before = replace(_hop_login(late, hop, str(hop.address), hop.host_key), jump=before)
    address = late.value(lambda known: str(jump(known).address), place)
    host_key = late.value(lambda known: jump(known).host_key, place)
    return replace(_hop_login(late, jump(late.spec), address, host_key), jump=before)


def _hop_login(
    late: LateSpec,
    hop: SshMember | ClientHostConfig | JumpHop,
    address: pulumi.Input[str],
    host_key: pulumi.Input[str],
) -> SshLogin:
    keys = ("private_keys", hop.key) if hop.key else ("private_key",)
    return SshLogin(
        address=address,
        port=hop.port,
        user=hop.user,
        host_key=host_key,
        private_key=_secret(late, lambda ssh: ssh.key_of(hop.key), keys),
        key_name=hop.key,
        identity_file=hop.identity_file or late.spec.ssh.identity_file,
        agent=late.spec.ssh.agent,
        proxy_command=hop.proxy_command,
    )


def _secret(
    late: LateSpec, read: Callable[[Ssh], SecretStr | None], keys: Place
) -> pulumi.Output[str] | None:
    """The secret at these keys below `ssh`; None if it is not set."""
    place = ("ssh", *keys)

    def text(spec: ClusterSpec) -> str:
        secret = read(spec.ssh)
        if secret is None:
            raise pulumi.RunError(f"{late.title}: the Output of {key_path(place)} has no value")
        return secret.get_secret_value()

    return None if read(late.spec.ssh) is None else late.value(text, place)
