"""The configuration of the preflight."""

from typing import Literal

from pydantic import Field

from etcd_cluster.etcd.model import Strict

Check = Literal[
    "ssh",
    "system",
    "programs",
    "sandbox",
    "architecture",
    "name",
    "address",
    "ports",
    "firewall",
    "reach",
    "clock",
    "release",
    "disk",
    "memory",
    "data",
    "fdatasync",
    "leftovers",
    # Only of hypervisors
    "pool",
    "network",
    "nat",
    "kvm",
    "image",
    "plugin",
    "domain",
]


class PreflightConfig(Strict):
    """The checks of hosts before anything is installed on them."""

    skip: tuple[Check, ...] = Field(
        default=(), description="Checks whose findings are ignored.", examples=[["name", "clock"]]
    )
