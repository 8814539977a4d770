"""Builds the checks and advice for Patroni before and after a restore. Pure.

Patroni promotes the host named in the leader key or, without that key, the first host that starts.
Either can be a replica that lacks rows. So Patroni must not run during a restore, and the host with
the newest data must start first. Only the user knows all Patroni hosts.
"""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from etcd_cluster.advice.actions import AGAIN, Again, ByHand
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import manual_page, quoted_pulumi
from etcd_cluster.common.text_layout import numbered_steps, with_commands
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.steps import Refusal

SKIP_CHECK = "--skip-patroni-check"
# These keys decide which host may become the primary. Patroni recreates them.
ROLE_KEYS = ("leader", "sync", "failover", "failsafe")
PAUSE = ByHand(
    task="pause_patroni", text=with_commands("on one Patroni host, run", "patronictl pause --wait")
)
STOP = ByHand(
    task="stop_patroni",
    text=with_commands("on every Patroni host (replicas first), run", "systemctl stop patroni"),
)


@dataclass(frozen=True, kw_only=True)
class PatroniSigns:
    """The hosts where Patroni is running, and the checks for it that could not run."""

    running: tuple[str, ...] = ()  # hosts
    unchecked: tuple[str, ...] = ()  # each with its reason

    def lines(self) -> list[str]:
        """Return sentences on where Patroni runs or was not checked; none if it is stopped."""
        running = [f"Patroni runs on {', '.join(self.running)}."] if self.running else []
        return [*running, *(f"Not checked: {reason}." for reason in self.unchecked)]


def role_keys(scopes: Sequence[str]) -> list[str]:
    """Return Patroni's leader, sync, failover and failsafe keys under each of these prefixes."""
    return [scope + name for scope in scopes for name in ROLE_KEYS]


def refuse_running_patroni(signs: PatroniSigns, *, is_serving: bool) -> Refusal | None:
    """Return a refusal unless Patroni is known to be stopped. `is_serving` means etcd is up."""
    if not signs.lines():
        return None
    problem = (
        "Patroni must be stopped for this restore. Otherwise it can promote a replica that lacks "
        f"rows, or leave PostgreSQL without a primary. {manual_page('patroni')} has all steps."
    )
    stops = "This also stops PostgreSQL, unless Patroni is paused."
    fix_options = [fix_option(STOP, AGAIN, note=stops)]
    if is_serving:
        fix_options = [
            fix_option(PAUSE, STOP, AGAIN, note="PostgreSQL keeps running."),
            fix_option(STOP, AGAIN, when="the pause fails", note=stops),
        ]
    when = "you have made sure that Patroni is stopped on every host, and stays so"
    skip = fix_option(Again(add=(SKIP_CHECK,)), when=when, loses_data=True)
    return refusal("\n".join([problem, *signs.lines()]), *fix_options, skip)


def start_lines(scopes: Sequence[str], *, is_restored: bool) -> Iterator[str]:
    """Yield the instructions for starting Patroni after a restore or `restore --abort`."""
    if is_restored and scopes:
        yield (
            "Patroni gets the settings of the snapshot. "
            "To keep later changes of 'patronictl edit-config', run this "
            "on the host of a member before you start Patroni:"
        )
        for scope in scopes:
            yield f"  etcdctl del {shlex.quote(f'{scope}config')}"
    heading = (
        "Patroni: the first host that starts becomes the primary. "
        f"Do not run {quoted_pulumi('up')} yet, because it can start Patroni. "
        "Start it in this order"
    )
    steps = [
        with_commands("on every host, run", "pg_controldata DATA_DIR"),
        with_commands(
            "find the host with the newest data. It has the highest TimeLineID, and then the "
            'highest "Latest checkpoint location". If these are equal, prefer the state '
            '"in production". On that host, run',
            "systemctl restart patroni",
        ),
        with_commands(
            "on that host, repeat this until it shows the host as Leader", "patronictl list"
        ),
        with_commands('if it shows "Maintenance mode: on", run there', "patronictl resume"),
        with_commands("on the other hosts, run", "systemctl restart patroni"),
    ]
    yield from numbered_steps(heading, steps).splitlines()
