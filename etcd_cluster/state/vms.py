"""What libvirt reports about a VM whose host is unreachable. Pure."""

from etcd_cluster.advice.fixes import Action, Fix
from etcd_cluster.common.record import Record


class VmState(Record):
    """The state of one VM, and the actions that bring it back."""

    description: str  # continues a sentence about the member
    has_data: bool  # nothing shows that its data volume is gone
    is_off: bool = False  # so its member is down. A paused guest can resume at any time
    shared_actions: tuple[Action, ...] = ()  # for its pool and its network, before all others
    actions: tuple[Action, ...] = ()
    is_undefined: bool = False  # only Pulumi can create the domain again
    alternatives: Fix = ()  # fixes to try if libvirt shows no cause
