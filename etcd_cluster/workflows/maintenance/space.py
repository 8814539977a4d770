"""Code shared by `defrag` and `free-space`: runs their steps and reports the database sizes."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.units import size_text
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.tables import draw_table
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.usage import Usage, read_usage
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.state import alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.space import database_sizes


@dataclass(frozen=True)
class SpaceResult:
    """The database sizes before and after the command."""

    desired: Desired
    before: Mapping[str, int | None]  # bytes, for each member that was defragmented
    observation: Observation

    @property
    def has_alarm(self) -> bool:
        """Whether an alarm is still active, so that the cluster rejects writes."""
        return bool(alarms.cluster_alarms(self.observation))

    @property
    def as_json(self) -> dict[str, Any]:
        """The result as JSON values, with sizes in bytes."""
        after = database_sizes(self.observation)
        members = [
            {"name": name, "before": size, "after": after[name]}
            for name, size in self.before.items()
        ]
        return {
            "members": members,
            "quota": self.desired.preflight.quota,
            "alarms": alarms.cluster_alarms(self.observation),
        }

    def __str__(self) -> str:
        """Return a table with one row per member."""
        after = database_sizes(self.observation)
        quota = size_text(self.desired.preflight.quota)
        rows = [
            (name, size_text(size), size_text(after[name]), quota)
            for name, size in self.before.items()
        ]
        title = f"databases of {self.desired.cluster}:"
        return draw_table(title, ("member", "before", "after", "quota"), rows)


async def shrink_databases(
    planner: Planner, done: list[Step], names: Sequence[str], desired: Desired, hosts: Hosts
) -> SpaceResult:
    """Apply the planner's steps, and return the database sizes of `names` before and after.

    Each applied step is appended to `done`.
    """
    if len(desired.members) == 1:
        print_progress(
            f"{desired.cluster} has only one member, so all clients wait while it is defragmented"
        )
    sizes = database_sizes(await observe(desired, hosts))
    observation = await follow_plan(planner, desired, hosts, done)
    if observation.unreachable:
        warn(
            f"these hosts are unreachable, and were skipped: {observation.unreachable_text}\n"
            "Their databases keep their size. Run the command again when they are back"
        )
    before = {name: sizes.get(name) for name in names if name in observation.reached}
    return SpaceResult(desired, before, observation)


async def try_read_usage(observation: Observation, desired: Desired, hosts: Hosts) -> Usage | None:
    """Return which etcd keys fill the database, preferably read on a follower, or None on error."""
    name = min(observation.hosts, key=lambda host: host.is_leader).name
    print_progress(f"reading which keys fill the database of {name}")
    try:
        return await read_usage(name, desired.member(name).loopback_client_url, hosts)
    except (ScriptError, UnreachableError) as error:
        print_progress(f"the keys were not read: {error}")
        return None
