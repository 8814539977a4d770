"""Schema for timeouts."""

from pydantic import Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.quantities import Seconds


class Limits(Strict):
    """The timeouts of an operation."""

    connect: Seconds = Field(
        default=15.0, description="How long to wait for a host to respond over SSH."
    )
    observe: Seconds = Field(
        default=20.0,
        description="How long to wait for a host to report the state of its member. After that, "
        "the host is considered unreachable. A preview waits half as long, but at least 10 s.",
    )
    boot: Seconds = Field(
        default=300.0, description="How long to wait for a new VM to respond over SSH."
    )
    bootstrap: Seconds = Field(
        default=600.0, description="How long to wait for a new cluster to become healthy."
    )
    step: Seconds = Field(
        default=300.0,
        description="How long one step of a change may take, including its health check. Also how "
        "long an upload or the installation on a host may run without progress, and how long "
        "Pulumi may take to read the stack (at least 30 s).",
    )
    whole: Seconds = Field(
        default=3600.0, description="How long a change may run before it stops starting new steps."
    )
    quiet: Seconds = Field(
        default=600.0,
        description="How long the first member must run without rejecting a client before all "
        "members stop trusting the previous certificate authorities (CAs). For each additional "
        "member, the wait is at most 150 s.",
    )
