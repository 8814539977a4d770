"""A virsh that answers from a table."""

from collections.abc import Mapping, Sequence

from etcd_cluster.hypervisors.virsh import VirshCommand, VirshReplies


def batch_of(answers: Mapping[str, str]) -> object:
    """Return a substitute for `virsh_batch`. `answers` has the output of each verb that prints something."""

    async def batch(_uri: str, commands: Sequence[VirshCommand]) -> VirshReplies:
        return VirshReplies({one: answers.get(one[0], "") for one in commands}, dict.fromkeys(commands, ""))

    return batch
