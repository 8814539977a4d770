"""Refuses changes while hosts lack files that only `pulumi up` installs. Pure."""

from collections.abc import Iterable

from etcd_cluster.operations.plan.adoption.refusals import refuse_restore_on_new_hosts
from etcd_cluster.operations.plan.questions import members_with_data
from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.causes import mount_cause
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP_WITHOUT_PREVIEW,
    Action,
    Fix,
    Way,
    add_again_action,
    way,
)
from etcd_cluster.operations.state.inventory import (
    INSTALL_AGAIN,
    SET_PROBE,
    describe_missing,
    is_installation_hidden,
)
from etcd_cluster.operations.state.observed import Observation, ObservedHost


def refuse_missing_files(
    seen: Observation, names: Iterable[str], fix: Fix = INSTALL_AGAIN
) -> Refusal | None:
    """The refusal if one of these hosts cannot start its member.

    So no member is removed that cannot join again.
    """
    reached = [seen[name] for name in sorted(names) if name in seen.reached]
    hosts = [host for host in reached if _needs_installation(seen, host)]
    if not hosts:
        return None
    for host in hosts:
        cause = mount_cause(host)
        if cause and is_installation_hidden(host.unmounted):
            return refusal(f"{host.name}: {cause.words}.", *cause.fix)
    lacking = "; ".join(
        f"the host of {host.name} lacks {describe_missing(host.missing)}" for host in hosts
    )
    return refusal(f"{lacking}. Only 'pulumi up' installs this.", *fix)


def refuse_restore_without_files(
    seen: Observation, desired: Desired, names: Iterable[str]
) -> Refusal | None:
    """The refusal if one of these hosts cannot start its member after a restore."""
    names = list(names)
    if on_new_hosts := refuse_restore_on_new_hosts(seen, desired, names):
        return on_new_hosts
    lacking = [name for name in names if seen[name].missing]
    if seen.has_quorum:
        return refuse_missing_files(seen, lacking)
    actions: list[Action] = []
    if unconfigured := set(lacking).intersection(desired.unconfigured):
        actions.append(add_again_action(unconfigured, desired))
    fix = (
        way(
            SET_PROBE,
            *actions,
            UP_WITHOUT_PREVIEW,
            AGAIN,
            when="the configuration has `probe: false`",
        ),
        upload_way(*actions, when="it has not"),
    )
    return refuse_missing_files(seen, lacking, fix)


def upload_way(*changes: Action, when: str = "") -> Way:
    """The way with which a restore gets the files of the configuration, after these changes."""
    note = "Without quorum, Pulumi uploads the files and then refuses to go on."
    return way(*changes, UP_WITHOUT_PREVIEW, AGAIN, when=when, note=note)


def _needs_installation(seen: Observation, host: ObservedHost) -> bool:
    if host.is_bare and not seen.has_quorum and members_with_data(seen):
        # Without quorum, a reinstalled host cannot join.
        # The data of the others are restored first, without this host.
        return False
    return bool(host.missing)
