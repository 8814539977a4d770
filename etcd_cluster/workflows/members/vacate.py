"""Uninstalls etcd from the host of a member, and reports what stays on it."""

import asyncio
from contextlib import suppress

import asyncssh

from etcd_cluster.advice.actions import AGAIN, SwitchOff
from etcd_cluster.advice.errors import OperationError, RefusalError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.members.membership_refusals import uninstalling_member
from etcd_cluster.plan.refusals import FOREIGN
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import CHANGED, LOCKED, Script
from etcd_cluster.stack.deletions import (
    is_cluster_kept,
    is_given_up,
    is_host_released,
    may_delete_data,
)
from etcd_cluster.stack.diagnostics import inform, warn
from etcd_cluster.stack.logins import read_current_spec, with_configured_host_key
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state import uninstall
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.subject import is_in_program

CORRECT_LOGIN = (
    "Correct the user and the SSH key in the configuration, "
    "or allow these SSH credentials on the host."
)


class StillMemberError(RefusalError):
    """The host has a member that must leave the cluster before Pulumi gives up the host."""


async def uninstall_etcd(
    name: str, desired: Desired, hosts: Hosts, *, has_left: bool = False
) -> None:
    """Uninstall etcd from the member's host, or warn if that is not possible. Read no other host.

    An unreachable host may be gone for good, so it causes a warning that lists the remaining files.
    So does a host that cannot be changed, for example because its disk is read-only. If a host
    rejects the SSH credentials or the connection, that is an error unless this run has released it.

    Raise StillMemberError if the cluster stays, and the member may still belong to it. `has_left`
    means that the caller has just asked the cluster.
    """
    desired = await _with_current_on_leave(name, desired)
    is_released = is_host_released(desired, name)
    keeps_member = does_cluster_stay(desired) and not (is_released or has_left)
    try:
        await _run_uninstall(name, desired, hosts, keeps_member=keeps_member)
    except UnreachableError as error:
        if error.exists and not (is_released or is_given_up(desired)):
            raise _denied_error(error, desired) from None
        if not error.has_other_host_key:
            warn(_left_behind_warning(error, desired, when="the host comes back"))
        elif await _has_only_new_key(name, desired):
            print_progress(f"{name}: the machine has a new SSH host key, and keeps its member")
        else:
            warn(_other_machine_warning(name))
    except ScriptError as error:
        if error.code == LOCKED:
            raise
        if error.code == CHANGED:
            refusal = uninstalling_member(desired.target(name))
            raise StillMemberError(refusal.problem, *refusal.fix) from None
        warn(_left_behind_warning(error, desired, when=uninstall.REPAIRED))


def does_cluster_stay(roster: Desired) -> bool:
    """Return whether this run gives up only some hosts, and not the whole cluster.

    The program says so. An inline program of the Automation API cannot, because Pulumi has not
    started it. So the cluster ID counts too, which `roster` lacks once all memberships are deleted.
    """
    return is_cluster_kept(roster) or (bool(roster.known_cluster) and not current_run().is_destroy)


def _denied_error(error: UnreachableError, desired: Desired) -> OperationError:
    """Return the error for a host that exists but cannot be used."""
    name = error.name
    fix = _login_fix(name, desired) if error.refused else ""
    reason = paragraphs([error.reason, fix, f"Then run {typed_command()} again"])
    failure = UnreachableError(name, reason, refused=error.refused, exists=True)
    if not current_run().engine:
        return failure  # nothing else waits for this command
    switch_off = fix_option(SwitchOff(members=(name,)), AGAIN, when="the host is lost for good")
    kind = StillMemberError if does_cluster_stay(desired) else OperationError
    return kind(failure.problem, switch_off)


async def _with_current_on_leave(name: str, desired: Desired) -> Desired:
    """Return `desired`, changed to keep the data unless today's configuration also deletes it."""
    if desired.on_leave == "keep_data" or await asyncio.to_thread(may_delete_data, desired):
        return desired
    warn(
        f"{name}: the data is kept. The stack has recorded `on_leave: delete_data`, but the "
        "configuration does not say so now, or this run cannot read it"
    )
    return copy_with(desired, on_leave="keep_data")


async def _has_only_new_key(name: str, desired: Desired) -> bool:
    """Return whether the member's host only changed its SSH host key to the configured one."""
    spec = await asyncio.to_thread(read_current_spec, desired)
    recorded = desired.target(name)
    member = with_configured_host_key(recorded, spec) if spec else recorded
    if member == recorded:
        return False
    alone = copy_with(desired, members=(member,))
    async with Connections(alone.members, desired.limits, patience=0) as hosts:
        observation = await observe(alone, hosts)
    return any(
        one.token.startswith(desired.token_prefix) for one in observation.identities.values()
    )


def _login_fix(name: str, desired: Desired) -> str:
    """Return advice for when the host of a member being deleted rejects the SSH credentials."""
    if not is_in_program(desired):
        return CORRECT_LOGIN
    login = desired.target(name).host
    fix = f"Pulumi uses the SSH credentials that the stack recorded. Allow {login.user} on the host"
    if login.private_key is None:
        return f"{fix}, with your own SSH key."
    with suppress(asyncssh.KeyImportError):
        key = asyncssh.import_private_key(login.private_key.get_secret_value())
        return f"{fix}, with this line in authorized_keys:\n  {key.export_public_key().decode()}"
    return f"{fix}."


async def _run_uninstall(name: str, desired: Desired, hosts: Hosts, *, keeps_member: bool) -> None:
    data_action = "delete" if desired.on_leave == "delete_data" else "keep"
    print_progress(f"{name}: uninstall etcd and {data_action} its data")
    values = {"DATA": data_action, "TOKEN_PREFIX": desired.token_prefix, "MEMBER": name}
    values["KEEPS_MEMBER"] = "yes" if keeps_member else ""
    printed = await hosts.run(name, Script("uninstall", values))
    other = printed.strip()
    if " " in other:  # a member name never contains a space
        _report_what_stays(name, desired, printed)
    elif other == "foreign":
        print_progress(f"{name} {FOREIGN}")
    elif other:
        print_progress(
            f"{name}: the member on this host is {other} now, so etcd was not uninstalled"
        )


def _report_what_stays(name: str, desired: Desired, printed: str) -> None:
    lines = values_by_word(printed)
    for warning in uninstall.failed_parts_warnings(name, lines["failed"], desired):
        warn(warning)
    for path in lines["unmounted"]:
        warn(
            f"{name}: its data was neither archived nor deleted, because {path} is not mounted. "
            "If that disk still exists, it has all etcd keys of the cluster"
        )
    if archives := ", ".join(lines["kept"]):
        address = desired.target(name).address
        is_destroyed = current_run().is_destroy
        inform(uninstall.kept_data_note(name, address, archives, is_destroyed=is_destroyed))


def _other_machine_warning(name: str) -> str:
    """Return the warning that etcd was not uninstalled because the host's SSH key has changed.

    The warning suggests no cleanup commands. If the machine was reinstalled, the same run installs
    a new member on it, which such commands would damage.
    """
    return (
        f"{name}: the machine at this address has another SSH host key now, so nothing was "
        "uninstalled there. If the previous machine or its disk still exists, it has the keys and "
        f"the data of {name}"
    )


def _left_behind_warning(
    error: UnreachableError | ScriptError, desired: Desired, *, when: str
) -> str:
    left = (
        f"etcd was not uninstalled from this host, which still has the keys of {error.name}. "
        "They give access to all data until the CAs are rotated"
    )
    problem = paragraphs([error.problem, left])
    return problem_with_fix(
        problem, [uninstall.uninstall_by_hand_option(error.name, desired, when)]
    )
