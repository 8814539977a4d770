"""Schema for the preflight checks."""

from typing import Literal

from pydantic import Field

from etcd_cluster.common.config_model import Strict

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
    "round_trip",
    "clock",
    "release",
    "disk",
    "memory",
    "data",
    "fdatasync",
    "leftovers",
    # Checks that apply only to hypervisors
    "pool",
    "network",
    "nat",
    "kvm",
    "image",
    "plugin",
    "domain",
]


class PreflightConfig(Strict):
    """The checks that run on hosts before anything is installed."""

    skip: tuple[Check, ...] = Field(
        default=(),
        description="The checks whose findings are ignored.",
        examples=[["name", "clock"]],
    )
