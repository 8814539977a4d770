"""Writes client credentials to private files on the machine that runs Pulumi."""

import json
import shutil
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from pathlib import Path

import pulumi

from etcd_cluster.components.bridge import local_commands
from etcd_cluster.components.common import private_files
from etcd_cluster.components.common.base_component import Component, gather
from etcd_cluster.components.common.private_files import WriteGate
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.stack import client_directories, recovery_files
from etcd_cluster.stack.client_directories import (
    ClientFiles,
    files_stay_note,
    foreign_directories,
    own_places,
)
from etcd_cluster.stack.client_record import CLIENT_RECORD, RECORD_OUTPUT
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.client_hosts.hosts import client_and_host
from etcd_cluster.state.client_hosts.texts import CA, authority_digests
from etcd_cluster.state.recorded import REMOVAL, ROLLOUT
from etcd_cluster.version import VERSION


def files_of_all_runs(
    folders: Folders, signer: KeyPair, state: RecordedState, places: tuple[str, ...] = ()
) -> pulumi.Output[ClientFiles]:
    """Return all past stack names and CA digests, which identify this cluster's client files.

    `places` lists the directories on client hosts.
    """
    stdin = state.command(REMOVAL).stdin
    nothing = ClientFiles(cluster=folders.cluster, stacks=(), authorities=())
    recorded = ClientFiles.model_validate_json(stdin) if stdin else nothing
    _warn_of_removed_hosts(own_places(recorded.places, state.rollout.client_hosts), places)
    # Releases before 0.3.0 have recorded the name of the stack only for their other commands.
    last_name = state.recorded_input(ROLLOUT).stack or folders.stack
    stacks = {folders.stack, last_name.rpartition("/")[2], *recorded.stacks}

    def with_authorities(certificate: str) -> ClientFiles:
        authorities = authority_digests(certificate).union(recorded.authorities)
        return ClientFiles(
            cluster=folders.cluster,
            stacks=tuple(sorted(stacks)),
            authorities=tuple(sorted(authorities)),
            places=places,
        )

    return signer.certificate.apply(with_authorities)


def _warn_of_removed_hosts(before: Sequence[str], now: Collection[str]) -> None:
    """Warn about the client directories that no client uses now. A renamed client keeps its own."""
    in_use = {client_and_host(place)[1] for place in now}
    if removed := [place for place in before if client_and_host(place)[1] not in in_use]:
        reason = (
            "they are not in the configuration any more, so no run renews them. Their private "
            "keys work until you rename or remove the client"
        )
        messages.warn(files_stay_note(removed, reason))


def remove_with_stack(
    cluster: str, files: pulumi.Output[ClientFiles], opts: pulumi.ResourceOptions
) -> pulumi.Resource:
    """Create the resource that removes all client files on `pulumi destroy`.

    `opts` must make it depend on the other resources. Pulumi then deletes it first, so a destroy
    that cannot run local commands fails early. If a stack's first run is refused, no client files
    are written and this resource is not created.
    """
    return local_commands.local_command(
        f"{cluster}{REMOVAL}",
        stdin=files.apply(ClientFiles.model_dump_json),
        delete=local_commands.subcommand_line("pre-destroy", pulumi.get_stack(), VERSION),
        opts=opts,
    )


def record_files(
    name: str,
    clients: Mapping[str, Mapping[str, pulumi.Output[str]]],
    opts: pulumi.ResourceOptions,
    authorities: pulumi.Input[Sequence[str]] = (),
) -> None:
    """Store the clients' files in the state, from which commands write them in other checkouts.

    `authorities` has the digests of all CAs that these clients have had. The record has its own
    component, because clients can need the new files of a run that fails.
    """
    record = gather(
        {
            "clients": {one: dict(files) for one, files in clients.items()},
            "authorities": authorities,
        }
    )
    text: pulumi.Output[str] = pulumi.Output.secret(record.apply(json.dumps))
    Component(CLIENT_RECORD, name, opts).record({RECORD_OUTPUT: text})


def write_after_gate(
    folders: Folders,
    clients: Mapping[str, Mapping[str, pulumi.Output[str]]],
    gate: WriteGate,
    *,
    previous_ca: str = "",
    adopted: pulumi.Input[Sequence[str]] = (),
    shared: Collection[str] = (),
) -> dict[str, Path]:
    """Write client credentials locally, now or after the rollout, and return their directories.

    Every `pulumi up` writes the files, so that other checkouts of the project get them too. `gate`
    delays the write if the cluster is new, or if existing files belong to another stack.

    A client's files belong to this stack if they trust its current CAs or `previous_ca`, the CA
    bundle of the last run. The CAs of an adopted cluster (`adopted`) and of the user's company
    (`shared`) do not count, because other stacks can use them too.
    """

    def replace_files(files: Mapping[str, Mapping[str, str]], others: Collection[str]) -> None:
        own_authorities = files["admin"][CA] + previous_ca
        for other in (*others, *shared):
            own_authorities = own_authorities.replace(other.strip(), "")
        with private_files.explained_errors():
            foreign = foreign_directories(folders.clients, authority_digests(own_authorities))
        gate.run(
            partial(_write_clients, folders, files, foreign), replaces_other_secrets=bool(foreign)
        )

    def write_newest(_: object) -> pulumi.Output[None]:
        return pulumi.Output.all(clients, adopted).apply(lambda both: replace_files(*both))

    if not pulumi.runtime.is_dry_run():
        # Until the certificates exist, `client_for_both` can add to `clients`.
        _: pulumi.Output[None] = pulumi.Output.all(clients).apply(write_newest)
    return {name: folders.clients / name for name in clients}


def _write_clients(
    folders: Folders, files: Mapping[str, Mapping[str, str]], foreign: Collection[Path]
) -> None:
    if foreign:  # if their stack's state is lost, these keys are the only copy
        archive = recovery_files.dated_path(folders.recovery, client_directories.ARCHIVE)
        recovery_files.create_private_folder(archive)
        for client in foreign:
            shutil.move(client, archive)
        messages.warn(
            f"{folders.clients} contained private keys for another certificate authority. "
            f"They are now in {archive}"
        )
    client_directories.write_clients(folders.clients, files)
