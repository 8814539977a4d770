"""Refuses a snapshot with which the restored cluster would not serve its clients. Pure."""

from etcd_cluster.advice.actions import AGAIN, UP, Again, ByHand, ChangeRelease, RevertKeys
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.etcd.versions import version_numbers
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.restore.file_sets import can_read
from etcd_cluster.plan.restore.installation import upload_option
from etcd_cluster.plan.restore.planner import plan_restore
from etcd_cluster.plan.restore.steps import CheckRestored
from etcd_cluster.plan.restore.unfinished import options_to_end_restore
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.accounts import Accounts, ObservedAccounts, locked_out_users
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def refuse_later_data(snapshot_minor: str, desired: Desired, *, has_quorum: bool) -> Refusal | None:
    """Return a refusal if etcd is too old for the snapshot (3.6 cannot start on 3.7 data)."""
    versions = {
        target.file_set.version
        for target in desired.members
        if not can_read(target.file_set, snapshot_minor)
    }
    if not versions:
        return None
    change = ChangeRelease(minor=snapshot_minor)
    return refusal(
        f"the snapshot has data of etcd {snapshot_minor}, "
        f"and this cluster runs etcd {comma_list(versions)}, which cannot read it.",
        fix_option(change, UP, AGAIN) if has_quorum else upload_option(change),
        fix_option(
            ByHand(task="choose_backup", text="name an earlier backup with --from"),
            when="the release has to stay",
        ),
    )


def refuse_unreadable_rest(
    observation: Observation, restored: Desired, minor: str
) -> Refusal | None:
    """Return a refusal if the configured etcd is too old for an unfinished restore's data."""
    planned = plan_restore(observation, restored)
    starts_members = not isinstance(planned, Refusal) and CheckRestored in map(type, planned)
    too_old = refuse_later_data(minor, restored, has_quorum=False)
    if not too_old or not starts_members:
        return None
    _, *abort = options_to_end_restore(observation, restored)
    return refusal(too_old.problem, too_old.fix[0], *abort)


def refuse_distant_minors(desired: Desired) -> Refusal | None:
    """Return a refusal if a restore would start members more than one minor version apart.

    A member normally starts with the etcd release with which it was last healthy. A member that has
    none starts with the configured release, which no upgrade check has compared with the others.
    """
    versions = {target.file_set.version for target in desired.members}
    minors = [version_numbers(version)[1] for version in versions]
    if max(minors) - min(minors) <= 1:
        return None
    return refusal(
        f"the members would start with etcd {comma_list(versions)}, "
        "which cannot be in one cluster.",
        upload_option(RevertKeys(keys=(("release",),))),
    )


def refuse_authentication(accounts: Accounts | None, desired: Desired) -> Refusal | None:
    """Return a refusal if a snapshot's etcd users, `accounts`, would lock out this stack."""
    names = locked_out_users(accounts, desired) if accounts else []
    if not names:
        return None
    return refusal(
        "the snapshot is of an etcd with authentication, "
        f"and its users do not fit the certificates of {desired.cluster}: "
        f"{comma_list(names)} would get 'permission denied'.",
        fix_option(
            Again(add=("--disable-auth",)),
            when="authentication may be turned off",
            note="Then every client with a certificate of this cluster "
            "can read and write all keys. The users and roles stay in the data.",
        ),
    )


def refuse_losing_authentication(observed: ObservedAccounts, desired: Desired) -> Refusal | None:
    """Return a refusal for a snapshot without authentication, if the cluster may have it on.

    Without quorum, etcd cannot tell. The hosts' certificates show whether it was ever configured.
    """
    is_unknown = observed.accounts is None and desired.root_tools
    if not (observed.is_enabled or observed.is_denied or is_unknown):
        return None
    return refusal(
        f"the restore would turn authentication off in {desired.cluster}, because it is off in "
        "the snapshot, and the configuration has no key `authentication`.",
        fix_option(
            Again(add=("--disable-auth",)),
            note="Then every client can use all keys, until you set `authentication: true`.",
        ),
    )


def refuse_disabling(desired: Desired) -> Refusal | None:
    """Return a refusal for --disable-auth if the restore would enable authentication again."""
    if not desired.authentication:
        return None
    return refusal(
        "--disable-auth contradicts the configuration, which has authentication on. "
        "The restore does not need it: "
        "it gives any snapshot the users of the configuration.",
        fix_option(Again(remove=("--disable-auth",))),
    )
