"""Large packets that are lost, because the network has a lower MTU than the hosts. Pure."""

from collections.abc import Collection, Mapping

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import with_commands


class PacketLoss(Record):
    """Small packets from the host of one member arrive at that of another, large ones do not."""

    source: str
    target: str
    mtu: int  # with which the source sends them


def parse_losses(source: str, targets: Mapping[str, str], printed: str) -> list[PacketLoss]:
    """Parse which large packets from the member `source` were lost, as packets.sh prints it.

    `targets` maps "ADDRESS/PORT" to member names. Other lines are skipped.
    """
    losses = []
    for line in sorted(printed.splitlines()):
        endpoint, _, mtu = line.partition(" ")
        if endpoint in targets:
            losses.append(PacketLoss(source=source, target=targets[endpoint], mtu=int(mtu)))
    return losses


def describe_losses(losses: Collection[PacketLoss]) -> str:
    """Describe the packet losses in one sentence."""
    routes = ", ".join(f"from {loss.source} to {loss.target}" for loss in losses)
    mtu = max(loss.mtu for loss in losses)
    return (
        f"small packets arrive, but large ones are lost {routes}: "
        f"the network does not carry the MTU of {mtu} bytes"
    )


def lower_mtu_action(losses: Collection[PacketLoss]) -> ByHand:
    """Return the manual task that corrects the MTU on the affected hosts."""
    names = sorted({name for loss in losses for name in (loss.source, loss.target)})
    instruction = with_commands(
        f"set the MTU of the network interface on {', '.join(names)} "
        "to the size that the network carries, or increase the MTU of the network. "
        "To test packets of SIZE + 28 bytes, run on a host",
        "ping -M do -s SIZE ADDRESS",
    )
    return ByHand(task="lower_mtu", text=instruction, members=tuple(names))
