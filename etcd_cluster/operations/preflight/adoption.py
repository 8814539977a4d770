"""What the preflight expects on a host with an etcd that a stack can adopt. Pure."""

import sys

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.preflight.facts import Facts
from etcd_cluster.operations.preflight.finding import Finding, error


def former_process(facts: Facts, peer_port: int) -> str:
    """The ID and the program of another etcd that has the peer port; empty if there is none."""
    holders = {holder.pid for holder in facts.holders if holder.port == peer_port}
    return next((process for process in facts.foreign if process.split()[0] in holders), "")


def former_etcd_error(process: str) -> Finding:
    """The one error for such an etcd. Nobody should move the files of a cluster that runs."""
    return error(
        "leftovers",
        f"another etcd runs: process {process}",
        "to adopt its cluster, run 'pulumi preview', which prints the configuration. "
        "If you do not need this etcd, stop it, and make sure that nothing starts it again",
    )


def without_former_etcd(facts: Facts) -> Facts:
    """The facts without the ports, unit and data of that etcd. The planner judges those."""
    processes = {process.split()[0] for process in facts.foreign}
    return copy_with(
        facts,
        foreign=(),
        holders=tuple(holder for holder in facts.holders if holder.pid not in processes),
        leftovers=(),
        unit="",
        data="",
        free=sys.maxsize,  # the data stay on the disk that they are on
    )
