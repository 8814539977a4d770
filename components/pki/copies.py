"""Remembers in an output of the stack which certificates of clients may be in use, and warns of former ones."""

from collections.abc import Mapping
from datetime import datetime
from functools import partial
from typing import Any

import pulumi

from etcd_cluster.components.pki import rotation
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.state.authorities import Rotation
from etcd_cluster.operations.state.client_copies import (
    COPIES_OUTPUT,
    ExpiryByClient,
    ExpiryByGeneration,
    copies_in_use,
    old_copies_warning,
)


def record_copies(
    spec: ClusterSpec, last: Mapping[str, Any], pki: Pki
) -> pulumi.Output[ExpiryByClient]:
    """When the first certificate of each client expires that may be in use."""
    current = pulumi.Output.all(**{client: pair.not_after for client, pair in pki.clients.items()})
    known = current.apply(partial(in_use_after_run, spec, last, pki.rotation))
    pulumi.export(COPIES_OUTPUT, known.apply(copies_output))
    return known.apply(
        lambda clients: {client: min(ends.values()) for client, ends in clients.items()}
    )


def in_use_after_run(
    spec: ClusterSpec, last: Mapping[str, Any], phase: Rotation, current: Mapping[str, str | None]
) -> dict[str, ExpiryByGeneration]:
    """The certificates in use. Prints a warning for each client whose copies are not replaced."""
    trust, known = phase.trust("client"), {}
    for client, text in current.items():
        if text is None:
            continue  # with --target, Pulumi can leave out a new certificate
        end = datetime.fromisoformat(text)
        has_copies = (
            client != ADMIN or client == spec.kubernetes_client
        )  # people use the files in .clients
        before = _before(last, client) if has_copies else {}
        known[client] = copies_in_use(before, end, trust, spec.certificates.copied.get(client, ""))
        # Copies of the former authority need all three files. The rotation of the authorities prints that.
        if warning := old_copies_warning(
            client, known[client][trust.signs], end, pulumi.get_stack()
        ):
            pulumi.log.warn(str(warning))
    return known


def copies_output(known: Mapping[str, ExpiryByGeneration]) -> dict[str, dict[str, str]]:
    """The same with texts."""
    return {
        client: {str(generation): end.isoformat() for generation, end in ends.items()}
        for client, ends in known.items()
    }


def _before(last: Mapping[str, Any], client: str) -> ExpiryByGeneration:
    """Stacks of earlier versions know only the certificate of their last run."""
    if recorded := last.get(COPIES_OUTPUT, {}).get(client):
        return {
            int(generation): datetime.fromisoformat(end) for generation, end in recorded.items()
        }
    end = last.get("certificates", {}).get(f"client-{client}")
    return (
        {rotation.completed_phase(last).trust("client").signs: datetime.fromisoformat(end)}
        if end
        else {}
    )
