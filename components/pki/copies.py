"""Records which client certificates may still be in use, and warns about outdated copies."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

import pulumi

from etcd_cluster.components.common.private_files import cluster_folders
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki import rotation
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.observe.certificates import Certificate, parse_certificates
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.client_copies import (
    COPIES_OUTPUT,
    ExpiryByClient,
    ExpiryByGeneration,
    copies_in_use,
    old_copies_warning,
)
from etcd_cluster.state.client_hosts.hosts import client_host_name
from etcd_cluster.state.recorded import LastRun


def record_copies(
    spec: ClusterSpec, state: RecordedState, pki: Pki
) -> pulumi.Output[ExpiryByClient]:
    """Store which client certificates may be in use, and return each client's earliest expiry."""
    current = pulumi.Output.all(**{client: pair.not_after for client, pair in pki.clients.items()})
    behind = expiries_behind(spec, state)

    def after_run(values: list[Any]) -> dict[str, ExpiryByGeneration]:
        last = with_replaced_ca(state.last, pki.rotation, signer=values[1])
        last = with_replaced_issuers(last, pki.shared_authorities)
        return in_use_after_run(spec, last, pki.rotation, values[0], behind=behind)

    if pki.shared_authorities:
        state.outputs["company_certificates"] = list(pki.shared_authorities)
    in_use = pulumi.Output.all(current, pki.issuers.client.signs.certificate).apply(after_run)
    state.outputs[COPIES_OUTPUT] = in_use.apply(copies_output)
    return in_use.apply(_first_expiry)


def with_replaced_ca(last: LastRun, phase: Rotation, *, signer: str | None) -> LastRun:
    """Return `last`, in which copies expire with their ca.crt if their CA has a new certificate.

    That happens when a company signs the same CA again. `signer` is the CA's certificate now.
    """
    is_same_ca = rotation.completed_phase(last).trust("client").signs == phase.trust("client").signs
    previous = parse_certificates(last.ca_certificate.encode()) if is_same_ca and signer else []
    if not previous or parse_certificates(str(signer).encode())[0] in previous:
        return last
    return _ending_with(previous, last)


def with_replaced_issuers(last: LastRun, issuers: Sequence[str]) -> LastRun:
    """Return `last`, in which copies expire with a company CA in their ca.crt that was renewed."""
    previous = parse_certificates("".join(last.company_certificates).encode())
    current = parse_certificates("".join(issuers).encode())
    renewed = {one.subject for one in current if one not in previous}
    replaced = [one for one in previous if one.subject in renewed and one not in current]
    return _ending_with(replaced, last) if replaced else last


def _ending_with(authorities: Sequence[Certificate], last: LastRun) -> LastRun:
    end = min(certificate.expires for certificate in authorities)
    copies = {
        client: _as_texts({one: min(end, own) for one, own in _in_use_before(last, client).items()})
        for client in last.client_copies
    }
    return replace(last, client_copies=copies)


def expiries_behind(spec: ClusterSpec, state: RecordedState) -> dict[str, datetime]:
    """Return, by client, the earliest expiry on its hosts that still have outdated certificates."""
    delivered = state.rollout.client_hosts
    expiries: dict[str, datetime] = {}
    for name, client in spec.clients_with_hosts.items():
        hosts = filter(None, (delivered.get(client_host_name(name, host)) for host in client.hosts))
        if ends := [host.expires for host in hosts if host.is_behind and host.expires]:
            expiries[name] = min(ends)
    return expiries


def _first_expiry(in_use: Mapping[str, ExpiryByGeneration]) -> ExpiryByClient:
    return {client: min(ends.values()) for client, ends in in_use.items()}


def in_use_after_run(
    spec: ClusterSpec,
    last: LastRun,
    phase: Rotation,
    current: Mapping[str, str | None],
    *,
    behind: ExpiryByClient | None = None,
) -> dict[str, ExpiryByGeneration]:
    """Return when the certificates in use after this run expire, by client and CA generation.

    `current` has the expiry of each client's newest certificate. This run installs it on the
    configured client hosts, but `behind` has the expiry on hosts that the last run could not
    update. Other clients may still use older certificates that were copied by hand: warn about
    those.
    """
    trust = phase.trust("client")
    folder = str(cluster_folders(spec).clients)
    in_use: dict[str, ExpiryByGeneration] = {}
    for client, not_after in current.items():
        if not_after is None:
            continue  # with --target, Pulumi can skip a new certificate
        end = datetime.fromisoformat(not_after)
        if client in spec.clients_with_hosts:
            in_use[client] = {trust.signs: min(end, (behind or {}).get(client, end))}
            continue
        # People use the files of admin in .clients, and make no copies.
        has_copies = client in spec.clients_by_hand
        before = _in_use_before(last, client) if has_copies else {}
        confirmed_day = spec.certificates.copied.get(client, "")
        in_use[client] = copies_in_use(before, end, trust, confirmed_day)
        # Copies from the previous CA need all three files. The rotation warns about those.
        end_of_copies = in_use[client][trust.signs]
        if warning := old_copies_warning(client, end_of_copies, end, folder):
            messages.warn(str(warning))
    return in_use


def copies_output(in_use: Mapping[str, ExpiryByGeneration]) -> dict[str, dict[str, str]]:
    """Convert the expiry times of client certificates in use to the format of the stack output."""
    return {client: _as_texts(ends) for client, ends in in_use.items()}


def _as_texts(ends: ExpiryByGeneration) -> dict[str, str]:
    return {str(generation): end.isoformat() for generation, end in ends.items()}


def _in_use_before(last: LastRun, client: str) -> ExpiryByGeneration:
    if ends := {**last.client_copies.get(client, {}), **last.removed_clients.get(client, {})}:
        return {int(generation): datetime.fromisoformat(end) for generation, end in ends.items()}
    # Stacks of earlier versions have recorded only the certificate of their last run.
    end = last.certificates.get(f"client-{client}")
    if not end:
        return {}
    generation = rotation.completed_phase(last).trust("client").signs
    return {generation: datetime.fromisoformat(end)}
