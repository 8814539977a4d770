"""Makes observations from numbers, also impossible ones."""

from collections.abc import Callable, Sequence
from typing import Any

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.firewall import Networks, cluster_files
from etcd_cluster.etcd.members import initial_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import (
    EndpointStatus,
    Entry,
    Identity,
    InitialSettings,
    Observation,
    ObservedHost,
    Unit,
    Unreachable,
)
from tests.helpers.desired_states import desired, file_set

TOKENS, CLUSTERS = ["t1"] * 9 + ["t2"], ["c1"] * 19 + ["c2"]
UNITS = [
    Unit(load="loaded", active=active, sub=sub)
    for active, sub in [
        ("active", "running"),
        ("activating", "auto-restart"),
        ("inactive", "dead"),
        ("failed", "failed"),
    ]
]
FILE_SETS = [None, file_set().id, file_set("other").id]


class Draw:
    """Reads a number as a series of choices: this is fast, and hypothesis can shrink it."""

    def __init__(self, number: int) -> None:
        self.number = number

    def of(self, options: Sequence[Any]) -> Any:
        self.number, index = divmod(self.number, len(options))
        return options[index]

    def maybe(self, make: Callable[[], Any]) -> Any:
        return make() if self.of([True, True, False]) else None


def drawn_entries(draw: Draw, wanted: Desired) -> tuple[Entry, ...]:
    def entry(name: str, peer: str, client: str, *, learner: bool = False) -> Entry:
        return Entry(id=f"id-{peer}", name=name, peer_url=peer, client_url=client, learner=learner)

    listed = [entry(member.name, member.peer_url, member.client_url) for member in wanted.voters]
    first = listed[0]
    odd = draw.of(["none", "none", "none", "fewer", "more", "learner", "unnamed"])
    listed += [entry("m9", "https://192.0.2.9:2380", "https://192.0.2.9:2379")] if odd == "more" else []
    listed[0] = copy_with(first, learner=odd == "learner", name="" if odd == "unnamed" else first.name)
    return tuple(listed[1:] if odd == "fewer" else listed)


def drawn_status(draw: Draw, member_id: str) -> EndpointStatus:
    return EndpointStatus(
        cluster_id=draw.of(CLUSTERS),
        member_id=member_id,
        leader=draw.of(["0", member_id, "another"]),
        term=2,
        index=9,
        applied=draw.of([3, 9]),
        version=draw.of(["3.6.16", "3.6.16", "3.5.0"]),
        storage=draw.of(["", "3.6.0", "3.6.0", "3.5.0"]),
        downgrade=draw.of(["", "", "", "3.5.0"]),
        db_size=1,
        learner=draw.of([False, False, False, True]),
        errors=draw.of([(), (), (), (), ("alarm:NOSPACE",), ("etcdserver: no leader",)]),
    )


def drawn_host(draw: Draw, wanted: Desired, name: str) -> ObservedHost | Unreachable:
    if draw.of(range(9)) == 1:
        return Unreachable(name=name, reason="off")
    member_id, block = f"id-{wanted.member(name).peer_url}", initial_cluster(wanted.voters)
    state, cluster = draw.of(["new", "existing"]), draw.of([block, block, block, "m1=x"])
    return ObservedHost(
        name=name,
        unit=draw.of(UNITS),
        journal="",
        current=draw.of(FILE_SETS),
        last_good=draw.of(FILE_SETS),
        running=draw.of(FILE_SETS),
        restart=draw.of([None, "3.6.16-plain", "3.6.16-other"]),
        identity=draw.maybe(lambda: Identity(cluster_id=draw.of(CLUSTERS), member_id=member_id, token=draw.of(TOKENS))),
        initial=draw.maybe(lambda: InitialSettings(state=state, token=draw.of(TOKENS), cluster=cluster)),
        data=draw.of([True, True, True, False]),
        files=draw.of(["", *[firewall_for(wanted)] * 3]),
        status=draw.maybe(lambda: drawn_status(draw, member_id)),
        entries=draw.maybe(lambda: drawn_entries(draw, wanted)),
        complaint="",
        clock=0,
        disk_size=2 << 30,
        disk_free=1 << 30,
    )


def firewall_for(wanted: Desired) -> str:
    """The digest of a firewall for exactly the configured members."""
    return cluster_files(wanted.voters, Networks()).digest


FACTS: dict[str, Any] = {"clock": 0, "disk_size": 2 << 30, "disk_free": 1 << 30}
HEALTHY: dict[str, Any] = {
    "cluster_id": "c1",
    "leader": "1",
    "term": 2,
    "index": 9,
    "applied": 9,
    "version": "3.6.16",
    "storage": "3.6.0",
    "db_size": 1,
    "learner": False,
    "errors": (),
}
DESIRED = {size: desired(size) for size in range(1, 8)}


def situation(numbers: list[int], kind: str) -> tuple[Observation, Desired]:
    """A cluster with a host for each number. `bare` and `bootstrap` have no identity, so bootstraps are frequent."""
    wanted = DESIRED[len(numbers)]
    seen = [
        drawn_host(Draw(number), wanted, target.name) for number, target in zip(numbers, wanted.members, strict=True)
    ]
    less: dict[str, dict[str, Any]] = {
        "any": {},
        "bootstrap": {"identity": None},
        "bare": {"identity": None, "data": False},
    }
    reached = tuple(copy_with(host, **less[kind]) for host in seen if isinstance(host, ObservedHost))
    return Observation(hosts=reached, unreachable=tuple(host for host in seen if isinstance(host, Unreachable))), wanted


def confirmed(size: int = 3) -> tuple[Observation, Desired]:
    """A healthy cluster with recorded members; m1 leads."""
    wanted = desired(size)
    listed = tuple(
        Entry(id=f"{n}", name=m.name, peer_url=m.peer_url, client_url=m.client_url, learner=False)
        for n, m in enumerate(wanted.voters, 1)
    )
    ours = InitialSettings(state="existing", token="t1", cluster=initial_cluster(wanted.voters))
    seen = [
        ObservedHost(
            name=entry.name,
            unit=UNITS[0],
            journal="",
            current=file_set().id,
            release=file_set().release,
            settings=file_set().settings,
            credentials=file_set().credentials,
            current_restart=file_set().restart,
            last_good=file_set().id,
            running=file_set().id,
            restart=file_set().restart,
            identity=Identity(cluster_id="c1", member_id=entry.id, token="t1"),
            initial=ours,
            data=True,
            files=firewall_for(wanted),
            status=EndpointStatus(member_id=entry.id, **HEALTHY),
            entries=listed,
            complaint="",
            **FACTS,
        )
        for entry in listed
    ]
    return Observation(hosts=tuple(seen)), wanted
