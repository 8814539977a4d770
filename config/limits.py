"""The configuration of time limits."""

from pydantic import Field

from etcd_cluster.etcd.model import Strict
from etcd_cluster.etcd.quantities import Seconds


class Limits(Strict):
    """Time limits of an operation."""

    connect: Seconds = Field(default=15.0, description="Time until a host answers over SSH.")
    observe: Seconds = Field(
        default=20.0,
        description="Time until a host reports the state of its member. "
        "After that, the host counts as unreachable. A preview waits half as long, at least 10 s.",
    )
    boot: Seconds = Field(default=300.0, description="Time until a new VM answers over SSH.")
    bootstrap: Seconds = Field(default=600.0, description="Time until a new cluster is healthy.")
    step: Seconds = Field(
        default=300.0,
        description="Time until one step of a change is complete, with its health check.",
    )
    whole: Seconds = Field(
        default=3600.0, description="Time after which a change starts no further step."
    )
    quiet: Seconds = Field(
        default=600.0,
        description="Time for which the first member must refuse no client "
        "before all members drop the previous certificate authorities (CAs). "
        "For each further member it is at most 150 s.",
    )
