"""Compares what was requested with what is observed, for `status` and after every change. Pure.

It does not ask the planner, whose empty plan proves only that it has no more steps. A difference
fails a command unless one of the rules here allows it. docs/operations.md lists them for users.
"""

from collections.abc import Iterable, Iterator, Mapping
from enum import Flag, auto
from typing import NamedTuple

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.plan.accounts.order import pending_account_changes
from etcd_cluster.plan.questions import outdated_members
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.plan.rollout.pausing import held_back, waiting_members
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding, Trouble
from etcd_cluster.state.observed import Observation


class Request(Flag):
    """The kinds of commands that change a cluster."""

    UP = auto()
    CONVERGE = auto()  # typed by a user
    OTHER = auto()  # it does not apply the configuration, such as `restart` or `restore`


# The rules. Each is the set of commands that fail despite it.
NO_RULE = ~Request(0)
ONLY_ROLLOUTS_APPLY = Request.UP | Request.CONVERGE
ONLY_UP_INSTALLS = Request.UP
UP_TRIES_THE_CLIENTS = ~Request.UP  # it fails if a client has stopped working
HOST_IS_DOWN = Request(0)
PAUSED = Request(0)
ONLY_A_PERSON_REPAIRS = Request(0)

MISMATCH = "the cluster does not match the configuration"
AFTER_BOOT = "a member does not survive a reboot"


class ClusterDifference(NamedTuple):
    """One way in which the cluster is not as requested."""

    problem: str  # a short reason why the cluster needs attention
    fails: Request  # one of the rules
    detail: str = ""


TROUBLES: Mapping[Trouble, ClusterDifference] = {
    "no_write": ClusterDifference("a write has failed", NO_RULE),
    "revoked_keys": ClusterDifference("a revoked key still works", ONLY_ROLLOUTS_APPLY),
    "open_watches": ClusterDifference(
        "a client that lost access may have an open watch", ONLY_ROLLOUTS_APPLY
    ),
    "disabled": ClusterDifference(AFTER_BOOT, ONLY_ROLLOUTS_APPLY),
    "missed_change": ClusterDifference("a host has missed a change", ONLY_UP_INSTALLS),
    "unfinished_destroy": ClusterDifference("a destroy is not finished", ONLY_UP_INSTALLS),
    "client_port": ClusterDifference("a client port is closed", UP_TRIES_THE_CLIENTS),
    "broken_link": ClusterDifference("a link is broken", ONLY_A_PERSON_REPAIRS),
    "changed_files": ClusterDifference("files were changed on a host", ONLY_A_PERSON_REPAIRS),
    "denied": ClusterDifference("etcd denies a certificate", ONLY_A_PERSON_REPAIRS),
    "open_gateway": ClusterDifference("the gateway needs no password", ONLY_A_PERSON_REPAIRS),
    "client_host": ClusterDifference("the host of a client has a problem", ONLY_A_PERSON_REPAIRS),
    "not_checked": ClusterDifference("a check could not run", ONLY_A_PERSON_REPAIRS),
    "unreadable_files": ClusterDifference(AFTER_BOOT, ONLY_A_PERSON_REPAIRS),
    "passing_mount": ClusterDifference(AFTER_BOOT, ONLY_A_PERSON_REPAIRS),
    "passing_rule": ClusterDifference(AFTER_BOOT, ONLY_A_PERSON_REPAIRS),
}


def find_differences(
    observation: Observation,
    desired: Desired,
    issues: Mapping[str, HealthIssue],
    found: Iterable[ClusterFinding],
) -> tuple[ClusterDifference, ...]:
    """Return the differences in members, writes, keys, clients, backups, files and accounts."""
    troubles = [
        difference._replace(detail=finding.message)
        for finding in found
        for kind, difference in TROUBLES.items()
        if kind == finding.kind
    ]
    return (
        *_member_differences(observation, issues),
        *troubles,
        *_file_differences(observation, desired),
        *(
            ClusterDifference(MISMATCH, ONLY_ROLLOUTS_APPLY, f"this is not done: {step.action}")
            for step in pending_account_changes(observation, desired)
        ),
    )


def _member_differences(
    observation: Observation, issues: Mapping[str, HealthIssue]
) -> Iterator[ClusterDifference]:
    if alarms := cluster_alarms(observation):
        yield ClusterDifference(
            "etcd reports an alarm", NO_RULE, f"etcd reports {'; '.join(alarms)}"
        )
    unchecked = sorted(host.name for host in observation.unreachable if host.etcd_answers)
    if unhealthy := sorted(issues.keys() - unchecked):
        rule = ONLY_ROLLOUTS_APPLY
        if observation.reached.keys().isdisjoint(unhealthy):
            rule = HOST_IS_DOWN
        elif observation.known_broken_links:
            rule = ONLY_A_PERSON_REPAIRS
        verb = "is" if len(unhealthy) == 1 else "are"
        detail = "; ".join(issues[name].headline for name in unhealthy)
        yield ClusterDifference(f"{', '.join(unhealthy)} {verb} unhealthy", rule, detail)
    if unchecked:
        yield ClusterDifference(f"{', '.join(unchecked)} cannot be checked", HOST_IS_DOWN)


def _file_differences(observation: Observation, desired: Desired) -> Iterator[ClusterDifference]:
    waiting = waiting_members(observation, desired)
    if waiting:
        yield ClusterDifference(MISMATCH, PAUSED)
    if outdated := outdated_members(observation, held_back(observation, desired, waiting)):
        detail = f"these members do not run their configured files: {comma_list(outdated)}"
        yield ClusterDifference(MISMATCH, ONLY_ROLLOUTS_APPLY, detail)
