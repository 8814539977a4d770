"""Until when the copies of client certificates are valid, for example those on API servers. Pure.

`pulumi up` cannot renew a copy, and etcd does not report which certificate a client presents. So each certificate that
was handed out counts as in use, until a person confirms that all copies are replaced, or members refuse it.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta

from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.authorities import Trust
from etcd_cluster.operations.state.desired import Desired, Record
from etcd_cluster.operations.state.fixes import UP, ByHand, Fix, SetKey, way

COPIES_OUTPUT = "client_copies"  # of the stack: the `InUse` of each client
KEY = "certificates.copied"

# For each generation of authorities, when its first certificate expires that may be in use.
ExpiryByGeneration = Mapping[int, datetime]
ExpiryByClient = Mapping[str, datetime]  # the earliest of these times, by client


class ExpiryWarning(Record):
    """A client that will be locked out, and the fix."""

    client: str
    words: str
    fix: Fix

    def __str__(self) -> str:
        """The problem, then the fix."""
        return problem_with_fix(self.words, self.fix)


def copies_in_use(
    before: ExpiryByGeneration, current: datetime, trust: Trust, confirmed: str
) -> ExpiryByGeneration:
    """The certificates in use after this run. `confirmed` counts only if it is the last day of the current one."""
    if confirmed == iso_date(current):
        return {trust.signs: current}
    accepted = {
        generation: end for generation, end in before.items() if generation in trust.trusted
    }
    return accepted | {trust.signs: min(current, accepted.get(trust.signs, current))}


def iso_date(time: datetime) -> str:
    """The date, as people write it into the configuration."""
    return time.date().isoformat()


def old_copies_warning(
    client: str, copies: datetime, current: datetime, stack: str
) -> ExpiryWarning | None:
    """The warning from the renewal of a certificate until the confirmation."""
    if iso_date(copies) >= iso_date(current):
        return None
    files = f".clients/{stack.rpartition('/')[2]}/{client}"
    replace = ByHand(
        task="replace_copies", words=f"replace all copies of client.crt and client.key from {files}"
    )
    places = "API servers have them in /etc/kubernetes/pki, as apiserver-etcd-client.crt and .key, and need no restart."
    return ExpiryWarning(
        client=client,
        words=f"the certificate of the client {client} was renewed, but copies of the former one are valid only until "
        f"{iso_date(copies)}. After that, their clients cannot connect",
        fix=(
            way(replace, SetKey(key=f"{KEY}.{client}", value=iso_date(current)), UP, note=places),
        ),
    )


def expiry_warnings(desired: Desired, clock: float) -> tuple[ExpiryWarning, ...]:
    """The clients whose certificates are due for renewal, or whose copies are older than their certificates."""
    found = (
        _due(client, end, desired.renew_clients, clock)
        or old_copies_warning(client, desired.client_copies.get(client, end), end, desired.stack)
        for client, end in sorted(desired.clients.items())
    )
    return tuple(filter(None, found))


def _due(client: str, end: datetime, renew: timedelta, clock: float) -> ExpiryWarning | None:
    if clock < (end - renew).timestamp():
        return None
    words = f"the certificate of the client {client} is valid only until {iso_date(end)}"
    return ExpiryWarning(
        client=client, words=words, fix=(way(UP, note="This renews it, but no copy of it."),)
    )
