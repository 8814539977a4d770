"""Builds the histories of stacks."""

from datetime import UTC, datetime, timedelta

from etcd_cluster.environments.history import History, with_health_check

START = datetime(2026, 12, 1, 8, tzinfo=UTC)
RUNS = {"release": "3.6.16-aaaaaaaa"}


def after(hours: float) -> datetime:
    return START + timedelta(hours=hours)


def run(*steps: tuple[float, dict[str, str]]) -> History:
    history: History = {}
    for hours, values in steps:
        history = with_health_check(history, values, after(hours))
    return history
