"""The order in which Pulumi replaces the members' machines. Pure."""

from collections.abc import Collection, Iterable


def replacement_order(names: Iterable[str], urgent_vms: Collection[str]) -> list[str]:
    """Return the members by name, but those whose VMs may be broken first.

    A working member gives up its VM only if the cluster can spare it. If it came first, it would
    wait for the repair of a VM that is replaced only after its own. A revert is no way out of that
    once some VMs have changed, because it replaces those again.
    """
    return sorted(names, key=lambda name: (name not in urgent_vms, name))
