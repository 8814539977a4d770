"""Refuses runs that would deadlock by replacing several externally managed machines at once."""

import pulumi

from etcd_cluster.common.invocation import manual_page, pulumi_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.ssh import LOGIN_KEYS, machine_identity, recorded_member
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.recorded import RecordedMember


def recorded_hosts(late: LateSpec, state: RecordedState) -> dict[str, RecordedMember]:
    """Return the last recorded details of each configured `kind: ssh` member that has any."""
    names = [name for name, declared in late.spec.members.items() if declared.kind == "ssh"]
    return {name: member for name in names if (member := recorded_member(name, state))}


async def refuse_blocked_replacements(late: LateSpec, state: RecordedState) -> None:
    """Raise RunError in a preview if machine replacements would wait for each other.

    Machines are replaced one at a time, and a member needs the addresses and host keys of all
    members to join. If one of these values comes from a second machine that is also replaced, the
    first member waits for that machine, which waits for the first member to join.

    Setting `machine_id` does not help in the multi-language plugin, because Pulumi calls the plugin
    only once all machines are known.
    """
    if not pulumi.runtime.is_dry_run() or not late.is_late(("members",)):
        return
    if not state.is_bootstrapped:
        return
    recorded = recorded_hosts(late, state)
    unknown = [name for name in recorded if not await _is_login_known(late, name)]
    replaced = set(unknown)
    has_unknown_machine = False
    for name, member in recorded.items():
        identity = await machine_identity(late, name, state).future()
        has_unknown_machine |= identity is None
        if identity != member.host_identity:
            replaced.add(name)
    is_plugin = pulumi.runtime.get_root_resource() is None
    if is_plugin and (unknown or has_unknown_machine) and len(replaced) > 1:
        raise messages.RefusedRunError(blocked_plugin_text(late.spec.name, sorted(replaced)))
    if unknown and len(replaced) > 1:
        raise messages.RefusedRunError(
            blocked_text(late.spec.name, sorted(replaced), sorted(unknown))
        )


async def _is_login_known(late: LateSpec, name: str) -> bool:
    places = [("members", name, key) for key in LOGIN_KEYS]
    return await late.value(lambda _: True, *places).is_known()


def blocked_text(cluster: str, replaced: list[str], unknown: list[str]) -> str:
    """Return the error and its fixes for machine replacements that would wait for each other."""
    return (
        f"{cluster}: this run may replace the machines of {', '.join(replaced)}. "
        "Members are replaced one at a time, and a member cannot join while the address or the "
        f"host key of another one is unknown ({', '.join(unknown)}).\n"
        "Change one machine in each run. To replace several in one run, give the machines fixed "
        "addresses and host keys, and the members a machine_id "
        f"({manual_page('component')}).\n{_if_only_updated()}"
    )


def blocked_plugin_text(cluster: str, replaced: list[str]) -> str:
    """Return the error that the multi-language plugin can replace only one machine per run."""
    return (
        f"{cluster}: this run may replace the machines of {', '.join(replaced)}. "
        "Members are replaced one at a time, but Pulumi replaces all machines before the plugin "
        "can let a member join.\n"
        f"Change one machine in each run.\n{_if_only_updated()}"
    )


def _if_only_updated() -> str:
    return with_commands(
        "If the machines are only updated, and keep their addresses and host keys, "
        "run in the project directory",
        pulumi_line("up", "--skip-preview"),
    )
