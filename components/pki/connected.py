"""Compares the connected clients with those of the last `check` phase, which can be weeks old.

It uses the last rollout's SSH credentials, because the phase is needed before any resource exists.
"""

import asyncio
from collections.abc import Collection

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.common.base_component import run_in_thread
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.observe.clients import lasting_clients
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import ROLLOUT


def reason_to_check_again(accepted: Collection[str], state: RecordedState) -> str:
    """Return why a CA rotation must repeat its check of the clients, or "" if it need not.

    It must if a connected client is not among those that the last check has `accepted`, or if the
    connected clients cannot be listed.
    """
    try:
        clients = run_in_thread(_connected_clients(_last_desired(state)))
    except OperationError as error:
        return f"the clients that are connected now could not be listed: {error}"
    new = sorted(clients - set(accepted))
    return f"these clients have connected since the last check: {', '.join(new)}" if new else ""


def _last_desired(state: RecordedState) -> Desired:
    """Return the input of the last rollout, read through the engine.

    Unlike `pulumi stack export`, this also works if the passphrase was entered interactively.
    """
    if stdin := state.command(ROLLOUT).stdin:
        return Desired.model_validate_json(stdin)
    raise OperationError("the state of the stack has no rollout")


async def _connected_clients(desired: Desired) -> set[str]:
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        clients = await asyncio.gather(
            *(lasting_clients(target.name, desired, hosts) for target in desired.members)
        )
    return set().union(*clients)
