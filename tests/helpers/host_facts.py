"""The facts of three hosts. Tests change the facts of the first one."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.facts import Facts, GatheredFacts, Reach, UnreachableHost, parse_facts
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.state.desired import Desired, DesiredPreflight
from tests.helpers.desired_states import desired

GIB = 1024**3
PRINTED = """\
os Debian GNU/Linux 12 (bookworm)
systemd 252
architecture x86_64
hostname {name}
memory 4194304
address 127.0.0.1
address {address}
disk 53687091200 ext4 /
write 0.001
write 9.8e-05
"""


def facts(name: str = "m1", *more: str) -> Facts:
    return parse_facts(PRINTED.format(name=name, address=f"192.0.2.{name[1:]}") + "\n".join(more))


def wanted(skip: tuple[str, ...] = (), existing: tuple[str, ...] = ("m1", "m2", "m3")) -> Desired:
    asked = DesiredPreflight.model_validate({"quota": 2 * GIB, "max_wals": 5, "skip": skip, "existing": existing})
    return copy_with(desired(3), preflight=asked)


def look(
    *one: str, reaches: tuple[Reach, ...] = (), clocks: dict[str, tuple[float, float]] | None = None, **changed: object
) -> GatheredFacts:
    """Three hosts. The first one has more output lines, or other facts."""
    hosts = {name: facts(name) for name in ("m1", "m2", "m3")}
    hosts["m1"] = copy_with(facts("m1", *one), **changed)
    return GatheredFacts(
        began=0.0,
        ended=1.0,
        gathered_by="m1",
        hosts=hosts,
        unreachable={},
        clocks=clocks or {},
        reaches=reaches,
        failed_downloads={},
        failed_uploads={},
    )


def bad(seen: GatheredFacts, **given: tuple[str, ...]) -> list[Finding]:
    return [one for one in all_findings(wanted(**given), seen) if one.level != "ok"]


def unreachable(*, refuses: bool = False) -> GatheredFacts:
    """The same without facts of m1."""
    hosts = {name: facts(name) for name in ("m2", "m3")}
    return copy_with(
        look(), hosts=hosts, unreachable={"m1": UnreachableHost(why="the host is unreachable", refuses=refuses)}
    )
