"""Refuses changes while hosts lack files that only `pulumi up` installs. Pure."""

from collections.abc import Iterable

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.plan.questions import members_with_data
from etcd_cluster.plan.refusals import IssueRefusal, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.causes import mount_cause, read_only_cause
from etcd_cluster.state.health import issue_of
from etcd_cluster.state.inventory import INSTALL_AGAIN, describe_missing, is_installation_hidden
from etcd_cluster.state.observed import Observation, ObservedHost


def refuse_missing_files(
    observation: Observation, names: Iterable[str], fix: Fix = INSTALL_AGAIN
) -> Refusal | None:
    """Return a refusal if a reachable host in `names` lacks files that etcd needs to start.

    This prevents the removal of a member that could not rejoin.
    """
    reached = [observation[name] for name in sorted(names) if name in observation.reached]
    hosts = [host for host in reached if _needs_installation(observation, host)]
    if not hosts:
        return None
    for host in hosts:
        is_hidden = bool(host.unmounted) and is_installation_hidden(host.unmounted)
        if cause := (mount_cause(host) if is_hidden else read_only_cause(host)):
            issue = issue_of(host, cause)
            return IssueRefusal(problem=f"{issue.headline}.", fix=cause.fix, stated=(issue,))
    lacking = "; ".join(
        f"the host of {host.name} lacks {describe_missing(host.missing)}" for host in hosts
    )
    return refusal(f"{lacking}. Only 'pulumi up' installs this.", *fix)


def _needs_installation(observation: Observation, host: ObservedHost) -> bool:
    if host.is_bare and not observation.has_quorum and members_with_data(observation):
        # A reinstalled host cannot join without quorum. The cluster is first restored from the
        # other members' data, without this host.
        return False
    return bool(host.missing)
