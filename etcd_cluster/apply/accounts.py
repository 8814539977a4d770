"""Applies the steps that change etcd's users and authentication."""

from collections.abc import Iterable

from etcd_cluster.advice.actions import UP, MoveAway
from etcd_cluster.advice.errors import (
    ChangedError,
    DeniedError,
    OperationError,
    ScriptError,
    UnreachableError,
)
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.etcd import paths
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.accounts import WRONG_LOGIN
from etcd_cluster.observe.certificates import parse_common_name
from etcd_cluster.plan.accounts.steps import (
    AccountStep,
    ChangeUser,
    DisableAuthentication,
    EnableAuthentication,
)
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import UNLOCK, Accounts, desired_passwords, is_denial
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import without_unreachable
from etcd_cluster.state.observed import Observation

TOOLS_FILES = tuple(str(paths.SSL / name) for name in (paths.TOOLS_CERTIFICATE, paths.TOOLS_KEY))


async def apply_account_step(
    step: AccountStep, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Apply a step that changes users or authentication, or raise OperationError."""
    match step, observation.authentication:
        case ChangeUser(), observed if observed:
            await _change_user(step, observed.through, desired, hosts)
        case DisableAuthentication(), observed if observed:
            await _send(["auth disable"], observed.through, desired, hosts)
        case EnableAuthentication(), observed if observed and observed.accounts:
            await _enable(step, observed.accounts, without_unreachable(observation, desired), hosts)
        case _:
            raise ChangedError("the users of etcd were not read")


async def can_log_in(user: str, observation: Observation, desired: Desired, hosts: Hosts) -> bool:
    """Return whether etcd accepts the user's password from `desired`."""
    login = ChangeUser(user=user, text="", requests=(f"--user={user} user get -- {user}",))
    try:
        await apply_account_step(login, observation, desired, hosts)
    except ScriptError as error:
        if WRONG_LOGIN not in error.stderr:
            raise
        return False
    return True


def explain_denial(error: OperationError, step: Step, desired: Desired) -> OperationError:
    """Return a DeniedError with a fix if etcd denied a script's certificate, else `error`.

    The errors of account steps are always returned unchanged.
    """
    if not isinstance(error, ScriptError) or not is_denial(error.stderr):
        return error
    if isinstance(step, AccountStep):  # etcd reports the same error for a missing user
        return error
    problem = (
        "authentication is on in etcd, "
        f"and the tools certificate on the host of {error.name} gets 'permission denied'."
    )
    if desired.authentication is None:
        return DeniedError(problem, *UNLOCK)
    return DeniedError(problem, fix_option(UP, note="It installs a certificate for root."))


async def _send(
    requests: Iterable[str], through: str, desired: Desired, hosts: Hosts, password: str = ""
) -> None:
    values = {
        "ENDPOINT": desired.member(through).loopback_client_url,
        "REQUESTS": "\n".join(requests),
        "PASSWORD": password,
    }
    await hosts.run(through, Script("change_accounts", values))


async def _change_user(step: ChangeUser, through: str, desired: Desired, hosts: Hosts) -> None:
    passwords = desired_passwords(desired)
    await _send(step.requests, through, desired, hosts, passwords.get(step.user, ""))


async def _enable(
    step: EnableAuthentication, accounts: Accounts, desired: Desired, hosts: Hosts
) -> None:
    through = await _host_with_root(accounts, desired, hosts)
    for renewal in step.renewals:
        await _change_user(renewal, through, desired, hosts)
    await _send(["auth enable"], through, desired, hosts)

    def test_script(name: str) -> Script:
        return Script("try_tools", {"ENDPOINT": desired.member(name).loopback_client_url})

    try:
        await run_on_hosts(hosts, desired.names, test_script)
    except (ScriptError, UnreachableError) as error:
        print_progress(f"the tools on {error.name} do not work, turning authentication off again")
        await _send(["auth disable"], through, desired, hosts)
        raise _undone_error(error) from None


async def _host_with_root(accounts: Accounts, desired: Desired, hosts: Hosts) -> str:
    """Return the first member whose host has a client certificate with etcd's root role.

    Only such a host can disable authentication again. Raise OperationError if there is none.
    """
    for name in desired.names:
        certificate = await hosts.run(name, Script("tools_certificate"))
        if accounts.is_root(parse_common_name(certificate.encode())):
            return name
    raise OperationError(
        "authentication is not turned on, because no host has a tools certificate for root.",
        _reinstall_option(desired.names),
    )


def _undone_error(error: ScriptError | UnreachableError) -> OperationError:
    if not isinstance(error, ScriptError) or not is_denial(error.stderr):
        return ChangedError(f"authentication is off again, because a test failed: {error}")
    return OperationError(
        f"with authentication, etcd denies the tools certificate on the host of {error.name}, "
        "which backups and changes need. So authentication is off again, "
        "and every client can use all etcd keys.",
        _reinstall_option((error.name,)),
    )


def _reinstall_option(names: tuple[str, ...]) -> FixOption:
    note = "These files were changed on the host, and 'pulumi up' installs them again."
    return fix_option(MoveAway(members=names, paths=TOOLS_FILES), UP, note=note)
