"""The identity of a member, which is recorded on its host when the member is healthy for the first time."""

import json

from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.operations.errors import ChangedError
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import is_outdated
from etcd_cluster.operations.state.observed import Identity, InitialSettings, ObservedHost
from etcd_cluster.operations.state.restores import Origin


def record_member(
    desired: Desired, host: ObservedHost, origin: Origin | None = None
) -> tuple[Script, ObservedHost]:
    """The script that records a healthy member with its IDs as `existing`, and its host as it is after that.

    `origin` is that of the other members: a new member has to know it too, because it can be the last one that is left.
    """
    if host.status is None or host.token is None:
        raise ChangedError(
            f"{host.name}: the member was healthy, but now its status or its initial-* settings are missing"
        )
    token = host.token
    first = host.identity.minor if host.identity else host.status.minor
    identity = Identity(
        cluster_id=host.status.cluster_id,
        member_id=host.status.member_id,
        token=token,
        minor=first,
        origin=(host.identity and host.identity.origin) or origin,
    )
    last_good = host.last_good if is_outdated(host, desired.target(host.name)) else host.current
    block = render_initial(desired.voters, desired.member(host.name), state="existing", token=token)
    values = {
        "INITIAL": block,
        "IDENTITY": json.dumps(identity.model_dump()),
        "LAST_GOOD": last_good or "",
    }
    existing = InitialSettings(
        state="existing", token=token, cluster=initial_cluster(desired.voters)
    )
    after = {"identity": identity, "initial": existing, "last_good": last_good}
    return Script("record_member", values), host.model_copy(update=after)
