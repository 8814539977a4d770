"""Reads etcd's authentication status, users and roles.

Health checks skip this, because etcd logs each such request. Passwords can only be verified by
logging in.
"""

import asyncio
import base64
import json
from collections.abc import Mapping
from typing import Any

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.observe.certificates import parse_common_name
from etcd_cluster.observe.cluster import observe, request_seconds
from etcd_cluster.observe.parse import parse_etcdctl_error
from etcd_cluster.ssh.etcdctl import TEST_KEY
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import (
    READ,
    Accounts,
    ObservedAccounts,
    Permission,
    desired_passwords,
    escaped,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost

WRONG_LOGIN = "authentication failed"
NO_PASSWORD = "for no password user"  # noqa: S105  in that error
FEW = 24  # users and roles. For so few, etcdctl is faster than one connection
UNREAD = "\nunread "


async def observe_with_accounts(desired: Desired, hosts: Hosts) -> Observation:
    """Observe the members' hosts, and etcd's users and roles if `authentication` is configured."""
    return await with_accounts(await observe(desired, hosts), desired, hosts)


async def with_accounts(observation: Observation, desired: Desired, hosts: Hosts) -> Observation:
    """Add etcd's users and roles to the observation if `authentication` is configured."""
    if desired.authentication is None:
        return observation
    return copy_with(observation, authentication=await read_accounts(observation, desired, hosts))


async def read_accounts(
    observation: Observation, desired: Desired, hosts: Hosts
) -> ObservedAccounts:
    """Read etcd's users and roles through a member with quorum. Errors go into `complaint`."""
    observed = ObservedAccounts(complaint="no member has quorum")
    for host in sorted(observation.hosts_with_quorum, key=lambda host: host.former is not None):
        try:
            printed = await hosts.run(host.name, _script(host, desired), desired.limits.observe)
            if UNREAD in printed:
                from etcd_cluster.observe import many_accounts  # noqa: PLC0415  slow to import

                printed = await many_accounts.with_unread_accounts(
                    printed, host.name, desired, hosts
                )
        except (UnreachableError, ScriptError) as error:
            return ObservedAccounts(through=host.name, complaint=str(error))
        observed = parse_accounts(host.name, printed, desired)
        if not observed.is_denied:
            break
    return await _with_served_names(observed, observation, desired, hosts)


async def _with_served_names(
    observed: ObservedAccounts, observation: Observation, desired: Desired, hosts: Hosts
) -> ObservedAccounts:
    if observed.accounts is None or desired.authentication is False:
        return observed

    async def read(host: ObservedHost) -> Mapping[str, list[str]]:
        printed = await hosts.run(host.name, Script("accounts_served"), desired.limits.observe)
        return values_by_word(printed)

    members = [host for host in observation.hosts if host.name in desired.names]
    try:
        answers = await asyncio.gather(*map(read, members))
    except (UnreachableError, ScriptError) as error:
        return ObservedAccounts(through=error.name, complaint=str(error))
    has_gateway = any(values["gateway"] for values in answers)
    if not has_gateway and not desired.gateway_users:
        return observed
    served: list[str] = []
    for host, values in zip(members, answers, strict=True):
        served += sorted(_served_names(host, values, desired))
    return copy_with(observed, has_gateway=has_gateway, served=tuple(served))


def _served_names(
    host: ObservedHost, values: Mapping[str, list[str]], desired: Desired
) -> set[str]:
    texts = values["server"]
    if desired.renewal and desired.renewal.adopted:
        # The phase `sign` restarts no member, and a gateway keeps its connection.
        texts = [*texts, *values["former"]]
    names = {parse_common_name(base64.b64decode(text)) for text in texts}
    if host.former and host.former.server:
        names.add(host.former.server.common_name)
    return {escaped(name.encode()) for name in names if name}


def _script(host: ObservedHost, desired: Desired) -> Script:
    passwords = desired_passwords(desired)
    if host.former:  # etcd 3.4 does not report that a user has no password
        passwords = {name: passwords[name] for name in desired.gateway_users if name in passwords}
    logins = "\n".join(f"{name} {password}" for name, password in passwords.items())
    seconds = request_seconds(desired)
    if host.former is None or host.former.process.starter == "stack":
        endpoint = desired.member(host.name).loopback_client_url
        values = {"ENDPOINT": endpoint, "SECONDS_EACH": str(seconds), "LOGINS": logins}
        return Script("accounts", {**values, "TEST_KEY": TEST_KEY, "FEW": str(FEW)})
    from etcd_cluster.observe.adoption import former_etcd as adoption  # noqa: PLC0415

    values = adoption.request_variables(host.former, desired, host.name, seconds)
    state = "on" if host.former.has_authentication else "off"
    return Script("adoption_accounts", {**values, "LOGINS": logins, "AUTHENTICATION": state})


def parse_accounts(through: str, printed: str, desired: Desired) -> ObservedAccounts:
    """Parse etcd's users and roles from accounts.sh, which ran on the member `through`."""
    answers: dict[str, dict[str, str]] = {"status": {}, "user": {}, "role": {}, "login": {}}
    refused: dict[str, str] = {}
    try:
        for line in filter(None, printed.split("\n")):
            kind, answer, name = line.split("\t", 2)
            if kind in answers:
                answers[kind][escaped(name.encode())] = answer
            elif kind == "login failed" and WRONG_LOGIN in answer:
                refused[name] = answer
            else:
                complaint = parse_etcdctl_error(answer).removeprefix("Error: ")
                return ObservedAccounts(through=through, complaint=complaint or "no error output")
        is_enabled = answers["status"][""] == "on"
        accounts = Accounts(
            users={name: _parse_roles(answer) for name, answer in answers["user"].items()},
            roles={name: _parse_permissions(answer) for name, answer in answers["role"].items()},
        )
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        complaint = f"the output of etcdctl is not valid: {type(error).__name__}"
        return ObservedAccounts(through=through, complaint=complaint)
    with_password = {user.name for user in desired.users if user.gateway and is_enabled}
    wrong_passwords = with_password.intersection(accounts.users).difference(answers["login"])
    passwordless = {name for name, answer in refused.items() if NO_PASSWORD in answer}
    return ObservedAccounts(
        through=through,
        accounts=accounts,
        is_enabled=is_enabled,
        wrong_passwords=tuple(sorted(wrong_passwords)),
        passwordless=tuple(sorted(wrong_passwords & passwordless)),
        stray_passwords=tuple(sorted(refused.keys() - passwordless - with_password)),
    )


def _parse_roles(answer: str) -> tuple[str, ...]:
    return tuple(escaped(role.encode()) for role in json.loads(answer).get("roles", ()))


def _parse_permissions(answer: str) -> tuple[Permission, ...]:
    return tuple(map(_parse_permission, json.loads(answer).get("perm", ())))


def _parse_permission(printed: dict[str, Any]) -> Permission:
    key, end = (escaped(base64.b64decode(printed.get(name, ""))) for name in ("key", "range_end"))
    return Permission(kind=printed.get("permType", READ), key=key, end=end)
