"""Adjusts the preflight for a host that runs an etcd which a stack can adopt. Pure."""

import sys

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.preflight.facts import Facts
from etcd_cluster.preflight.finding import Finding, error


def former_process(facts: Facts, peer_port: int) -> str:
    """Return "PID PROGRAM" of an unmanaged etcd that listens on the peer port, or ""."""
    holders = {holder.pid for holder in facts.holders if holder.port == peer_port}
    return next((process for process in facts.foreign if process.split()[0] in holders), "")


def former_etcd_error(process: str) -> Finding:
    """Return the error finding for a running etcd `process` that this tool does not manage.

    Use it instead of the usual advice about leftover files, because the user must not move the
    files of a running cluster.
    """
    return error(
        "leftovers",
        f"another etcd runs: process {process}",
        f"to adopt its cluster, run {quoted_pulumi('preview')}, which prints the configuration. "
        "If you do not need this etcd, stop it, and make sure that nothing starts it again",
    )


def without_former_etcd(facts: Facts) -> Facts:
    """Return the facts without the ports, unit and data of the etcd that is being adopted."""
    processes = {process.split()[0] for process in facts.foreign}
    return copy_with(
        facts,
        foreign=(),
        holders=tuple(holder for holder in facts.holders if holder.pid not in processes),
        leftovers=(),
        unit="",
        data="",
        free=sys.maxsize,  # the data stays on its current disk
    )
