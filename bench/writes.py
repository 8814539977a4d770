"""Measures the effect of a change on clients that write to the cluster."""

from collections.abc import Callable, Collection

from bench.compare import ChangeFigures
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing


def measure_change(
    what: str,
    stack: Stack,
    change: Callable[[], float],
    *,
    removed: Collection[str] = (),
    rate: int = 50,
    kubernetes: bool = False,
) -> ChangeFigures:
    """Measures a change while clients write.

    `change` returns its seconds, `removed` names members that leave. With `kubernetes`, the clients
    connect and wait like an API server.
    """
    with writing(stack, rate=rate, kubernetes=kubernetes) as writer:
        seconds = change()
        report = writer.finish()
    clients = (report.everyone, *report.pinned.values())
    staying = [client for name, client in report.pinned.items() if name not in removed]
    return ChangeFigures(
        what=what,
        seconds=round(seconds, 1),
        gap=round(report.everyone.longest_gap, 3),
        pinned_gap=round(max((client.longest_gap for client in staying), default=0.0), 3),
        acknowledged=sum(client.acknowledged for client in clients),
        unknown=sum(client.unknown for client in clients),
        failed=report.everyone.unknown + report.everyone.failed,
        wait=round(report.everyone.longest_wait, 3),
    )
