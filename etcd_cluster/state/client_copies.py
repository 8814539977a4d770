"""Tracks when copies of client certificates expire, such as those on API servers. Pure.

`pulumi up` cannot renew a copy, and etcd does not report which certificate a client presents. So
each certificate that was handed out counts as in use, until a person confirms that all copies are
replaced, or members refuse it.
"""

from collections.abc import Mapping
from datetime import datetime

from etcd_cluster.advice.actions import UP, ByHand, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.record import AliasedRecord, WordsInJson
from etcd_cluster.config.spec import KUBERNETES_CLIENT
from etcd_cluster.state.authorities import Trust
from etcd_cluster.state.desired import Desired

COPIES_OUTPUT = "client_copies"  # of the stack: the `ExpiryByGeneration` of each client
ON_API_SERVERS = (
    "API servers have them in /etc/kubernetes/pki, as apiserver-etcd-client.crt and .key, and "
    "etcd/ca.crt. They need a restart only for a new ca.crt."
)

# For each CA generation, the earliest expiry of a certificate that may be in use.
ExpiryByGeneration = Mapping[int, datetime]
ExpiryByClient = Mapping[str, datetime]  # the earliest of these times


class ExpiryWarning(AliasedRecord):
    """A warning that a client will be locked out, with the fix."""

    client: str
    message: WordsInJson
    fix: Fix

    def __str__(self) -> str:
        """Return the problem, then the fix."""
        return problem_with_fix(self.message, self.fix)


def copies_in_use(
    before: ExpiryByGeneration, current: datetime, trust: Trust, confirmed: str
) -> ExpiryByGeneration:
    """Return, by CA generation, the earliest expiry of a client's certificates still in use.

    `before` is the result from the previous run, and `current` is the expiry of the client's newest
    certificate. Older certificates count as in use while their CA is trusted, until the user
    confirms their replacement by setting `confirmed` to the date of `current`.
    """
    if confirmed == iso_date(current):
        return {trust.signs: current}
    in_use = {generation: end for generation, end in before.items() if generation in trust.trusted}
    in_use[trust.signs] = min(current, in_use.get(trust.signs, current))
    return in_use


def iso_date(time: datetime) -> str:
    """Format the date as YYYY-MM-DD, as it is written in the configuration."""
    return time.date().isoformat()


def old_copies_warning(
    client: str, copies: datetime, current: datetime, clients_folder: str
) -> ExpiryWarning | None:
    """Return a warning if a client may still use its certificate from before a renewal."""
    if iso_date(copies) >= iso_date(current):
        return None
    problem = (
        f"the certificate of the client {client} was renewed, "
        f"but copies of the previous one are valid only until {iso_date(copies)}. "
        "After that, their clients cannot connect"
    )
    replace = ByHand(
        task="replace_copies",
        text=f"replace all copies of client.crt and client.key from {clients_folder}/{client}, "
        "and of ca.crt if it differs",
    )
    confirm = SetKey(key=("certificates", "copied", client), value=iso_date(current))
    note = ON_API_SERVERS if client == KUBERNETES_CLIENT else ""
    fix = (fix_option(replace, confirm, UP, note=note),)
    return ExpiryWarning(client=client, message=problem, fix=fix)


def expiry_warnings(desired: Desired, clock: float) -> tuple[ExpiryWarning, ...]:
    """Return warnings about client certificates that expire soon or may not have been replaced.

    A client gets a warning if its certificate is due for renewal at the Unix time `clock`. A client
    without configured hosts also gets one if it may still use a certificate from before a renewal.
    """
    if (last_run := desired.last_run) is None:
        return ()
    folder = f".clients/{desired.stack.rpartition('/')[2]}"
    if desired.by_name:
        folder += f"/{desired.cluster}"
    delivered = {client.name for client in desired.declared}  # `status` shows each of their hosts
    warnings = []
    for client, end in sorted(last_run.clients.items()):
        copies_end = last_run.client_copies.get(client, end)
        if clock >= (end - last_run.renew_clients).timestamp():
            warnings.append(_renewal_warning(client, end, has_hosts=client in delivered))
        elif client in delivered:
            continue
        elif warning := old_copies_warning(client, copies_end, end, folder):
            warnings.append(warning)
    return tuple(warnings)


def _renewal_warning(client: str, end: datetime, *, has_hosts: bool) -> ExpiryWarning:
    note = "This renews it on its hosts." if has_hosts else "This renews it, but no copy of it."
    return ExpiryWarning(
        client=client,
        message=f"the certificate of the client {client} is valid only until {iso_date(end)}",
        fix=(fix_option(UP, note=note),),
    )
