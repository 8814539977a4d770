"""Reports clients and tools to which etcd denies access. Pure."""

from collections.abc import Iterator

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.state.accounts import PAGE, ROOT, UNLOCK, denial_text, tools_user
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.observed import Observation

NEW_FILES = fix_option(
    ByHand(task="copy_client_files", text="give it its current files, and restart it"),
    note=f"See {manual_page('certificates')}.",
)
UNMANAGED = (
    "authentication is on in etcd, but the configuration has no key `authentication`. "
    f"So 'pulumi up' changes neither it nor any user ({PAGE})"
)


def access_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield findings for rejected clients, denied certificates and unmanaged authentication."""
    for client in observation.rejected:
        message = f"this client cannot connect: {client}"
        yield ClusterFinding(kind="rejected_client", message=message, fix=(NEW_FILES,))
    is_managed = desired.authentication is not None  # then the plan has the fix
    if denied := denied_users(observation, desired):
        fix = () if is_managed else UNLOCK
        yield ClusterFinding(kind="denied", message=denial_text(denied), fix=fix)
    observed = observation.authentication
    if observed and not is_managed and (observed.is_enabled or observed.is_denied):
        yield ClusterFinding(kind="authentication", message=UNMANAGED)


def denied_users(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the sorted etcd users that this stack's certificates use but that lack access."""
    users = [
        tools_user(name)
        for name, inspection in observation.inspections.items()
        if inspection.denied
    ]
    observed = observation.authentication
    if observed and observed.accounts and observed.is_enabled:
        users += observed.accounts.without_rights(set(desired.known_clients) - {ROOT})
    return tuple(sorted(users))
