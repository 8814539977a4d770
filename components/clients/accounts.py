"""Builds the etcd users and their passwords for the desired state."""

import hashlib
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial

import pulumi

from etcd_cluster.components.bridge.operation_input import DesiredInput, UserInput
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.pki.certificates import private_key
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.accounts import ROOT
from etcd_cluster.state.recorded import of_type

Passwords = Mapping[str, pulumi.Output[str]]  # by client


def with_root_tools(spec: ClusterSpec, state: RecordedState) -> ClusterSpec:
    """Return the spec with `root_tools` set if hosts already run etcdctl as the etcd user root.

    With `root_tools`, the etcdctl certificate on each member's host is issued for the user root.
    This must not be undone: etcd's authentication can still be enabled after `authentication` is
    removed from the configuration, and would lock out any other user.
    """
    requests = of_type(state.resources, recorded_keys.REQUEST)
    were_root = any(
        request.outputs.get("subject", {}).get("commonName") == ROOT
        for request in requests
        if request.name.startswith(f"{spec.name}-")
        and request.name.endswith("-credentials-tools-request")
    )
    return replace(spec, root_tools=spec.root_tools or were_root)


def configured_passwords(late: LateSpec) -> Passwords:
    """Return the client passwords that are set in the configuration, as secrets."""

    def read_password(name: str, spec: ClusterSpec) -> str:
        password = spec.clients[name].password
        return password.get_secret_value() if password else ""

    names = [name for name, client in late.spec.clients.items() if client.password is not None]
    return {
        name: pulumi.Output.secret(
            late.value(partial(read_password, name), ("clients", name, "password"))
        )
        for name in names
    }


def client_passwords(late: LateSpec, opts: pulumi.ResourceOptions) -> Passwords:
    """Return passwords by client name, and generate those that gRPC gateway clients lack."""
    return passwords_from_keys(late, lambda name: private_key(name, opts).private_key_pem)


def passwords_from_keys(late: LateSpec, key_of: Callable[[str], pulumi.Output[str]]) -> Passwords:
    """Return the configured client passwords, and derive those that gateway clients lack.

    `key_of` returns the private key for a resource name.
    """
    passwords = dict(configured_passwords(late))
    for name in late.spec.gateway_clients:
        if name not in passwords:
            # Use a separate key, because a CA rotation replaces the certificate's key.
            key = key_of(f"{late.spec.name}-client-{name}-password")
            passwords[name] = pulumi.Output.secret(key.apply(_digest))
    return passwords


def _digest(key: str) -> str:
    return hashlib.sha256(key.strip().encode()).hexdigest()


def with_users(desired: DesiredInput, spec: ClusterSpec, passwords: Passwords) -> DesiredInput:
    """Return `desired` with the authentication settings and, if that is on, the etcd users."""
    users = None
    if spec.configuration.authentication:
        names = sorted(spec.certificates.client_names)
        users = [_user_input(name, spec, passwords) for name in names]
    is_on = spec.configuration.authentication
    return replace(desired, root_tools=spec.root_tools or None, authentication=is_on, users=users)


def with_unused_password(desired: DesiredInput, ca_key: pulumi.Output[str]) -> DesiredInput:
    """Return `desired` with the password that replaces revoked ones, if authentication is on.

    etcd cannot remove a user's password, so it is overwritten with this one. The hosts of members
    receive it, so it must change whenever their private keys do: it is derived from `ca_key`.
    """
    if not desired.authentication:
        return desired
    password = ca_key.apply(lambda key: _digest(f"etcd-cluster unused password\n{key}"))
    return replace(desired, unused_password=pulumi.Output.secret(password))


def _user_input(name: str, spec: ClusterSpec, passwords: Passwords) -> UserInput:
    access = spec.access_of(name)
    return UserInput(
        name=name,
        has_all=access.all,
        read=sorted(set(access.read) - set(access.write)),
        write=sorted(set(access.write)),
        gateway=name in spec.gateway_clients,
        password=passwords.get(name),
    )
