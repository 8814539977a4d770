"""Rules for the order of a plan, and for the text of a refusal."""

import re
from collections.abc import Iterator

from etcd_cluster.plan.steps import Plan, Refusal, Roll
from tests.model.cluster import Cluster
from tests.model.judged import healthy, is_outdated, needed


def disorder(one: Cluster, steps: Plan) -> Iterator[str]:
    """Errors in the order of the rolled members."""
    rolls = [int(step.members[0][1:]) for step in steps if isinstance(step, Roll)]
    if rolls != sorted(rolls, key=lambda n: (healthy(one, n), one.leader == n)):
        yield f"3: the order of the roll is {rolls}, leader {one.leader}"


def matches_configuration(one: Cluster) -> bool:
    """Whether no step is needed."""
    target = one.target
    return (
        set(one.voters) == set(target.members) == {entry.host for entry in one.listed}
        and not one.alarm
        and not one.downgrade_to
        and all(healthy(one, n) and not is_outdated(one, n) and _recorded(one, n) for n in target.members)
    )


def _recorded(one: Cluster, number: int) -> bool:
    host = one.hosts[number - 1]
    known = host.identity == host.data and host.initial is not None and host.initial.state == "existing"
    return known and host.last_good == host.current and host.allowed == needed(one)


def unclear(refusal: Refusal) -> Iterator[str]:
    """Missing parts of a refusal: the members concerned, or the fix."""
    if not re.search(r"\bm\d\b|cluster|member", refusal.message):
        yield f"it names neither a member nor the cluster: {refusal.message}"
    if not refusal.fix:
        yield f"it has no fix: {refusal.message}"
