"""Records the identity of a member on its host, when it is healthy for the first time."""

import json
from typing import NamedTuple

from etcd_cluster.advice.errors import ChangedError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_outdated
from etcd_cluster.state.observed import Identity, InitialSettings, Observation, ObservedHost
from etcd_cluster.state.restores import Origin


class _Recording(NamedTuple):
    """The script that writes a member's IDs to its host, and the host's expected state after it."""

    script: Script
    host: ObservedHost


async def record_members(
    names: tuple[str, ...], healthy: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Write the cluster and member IDs to these members' hosts; return the new observation."""
    recordings = {name: _prepare_recording(healthy[name], desired) for name in names}
    await run_on_hosts(hosts, names, lambda name: recordings[name].script)
    return healthy.with_hosts(*(recording.host for recording in recordings.values()))


async def record_new_member(
    name: str, healthy: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Write the cluster and member IDs to the host of a healthy member that has just joined."""
    # Copy the restore origin from the others, in case this member outlives them all.
    origin = next(iter(healthy.origins), None)
    await hosts.run(name, _prepare_recording(healthy[name], desired, origin).script)


def _prepare_recording(
    host: ObservedHost, desired: Desired, origin: Origin | None = None
) -> _Recording:
    token = host.token
    if host.status is None or token is None:
        raise ChangedError(
            f"{host.name}: the member was healthy, "
            "but now its status or its initial-* settings are missing"
        )
    identity = Identity(
        cluster_id=host.status.cluster_id,
        member_id=host.status.member_id,
        token=token,
        minor=host.identity.minor if host.identity else host.status.minor,
        origin=host.origin or origin,
    )
    last_good = _last_good_file_set(host, desired)
    member = desired.member(host.name)
    variables = {
        "INITIAL": render_initial(desired.voters, member, state="existing", token=token),
        "IDENTITY": json.dumps(identity.model_dump()),
        "LAST_GOOD": last_good or "",
    }
    members = initial_cluster(desired.voters)
    initial = InitialSettings(state="existing", token=token, cluster=members)
    recorded = copy_with(host, identity=identity, initial=initial, last_good=last_good)
    return _Recording(Script("record_member", variables), recorded)


def _last_good_file_set(host: ObservedHost, desired: Desired) -> str | None:
    """Return the ID of the file set that a healthy member rolls back to if a change fails.

    A file set is a member's etcd release, settings and certificates. A member that is not on the
    desired file set yet needs a rollback target too, because its next change may fail.
    """
    is_current_running = host.running == host.current
    if is_current_running or not is_outdated(host, desired.target(host.name)):
        return host.current
    return host.last_good
