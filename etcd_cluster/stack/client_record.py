"""Brings the local client files up to date from the state, for a checkout that ran no `up`."""

from contextlib import suppress
from pathlib import Path

from pydantic import ValidationError

from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.record import Record
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack.client_directories import foreign_directories, write_clients
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.folders import Folders
from etcd_cluster.stack.project import PROJECT_FILES
from etcd_cluster.state.client_hosts.texts import CERTIFICATE
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import Resources, of_type

CLIENT_RECORD = "etcd:pki:ClientFiles"  # the type of the component that holds a `RecordedFiles`
RECORD_OUTPUT = "record"


class RecordedFiles(Record):
    """The files of clients, as the latest `pulumi up` has made them."""

    clients: dict[str, dict[str, str]]  # by client and file name
    authorities: tuple[str, ...]  # the digests of all CAs that these clients have had


def update_client_files(cluster: RecordedCluster, desired: Desired) -> None:
    """Write the recorded client files into `.clients`, if this is the project directory.

    Private keys of another CA stay, because they can be the only copy that a lost stack has left.
    """
    folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).clients
    record = recorded_files(cluster.resources)
    is_project = folder.is_dir() or any(Path(name).is_file() for name in PROJECT_FILES)
    if not (record and is_project and cluster.cluster_id) or cluster.destroy_stage:
        return
    try:
        if foreign := foreign_directories(folder, record.authorities):
            print_progress(
                f"{folder} was not updated, because {foreign[0]} has a private key of another CA. "
                f"{quoted_pulumi('up')} moves it away"
            )
        else:
            write_clients(folder, record.clients)
    except OSError as error:
        print_progress(f"{folder} was not updated: {error}")


def recorded_files(resources: Resources) -> RecordedFiles | None:
    """Return the files of all clients of a cluster, or None if no run has recorded all of them."""
    records = []
    for component in of_type(resources, CLIENT_RECORD):
        # A run with --target, or a refresh, records values of resources that it has skipped.
        with suppress(ValidationError):
            records.append(
                RecordedFiles.model_validate_json(component.outputs.get(RECORD_OUTPUT, ""))
            )
    whole = next((record for record in records if record.authorities), None)
    if whole is None:
        return None
    # `client_for_both` records its client again, and appends to its certificate.
    clients = dict(whole.clients)
    for record in records:
        for name, files in record.clients.items():
            if name in clients and files[CERTIFICATE].startswith(clients[name][CERTIFICATE]):
                clients[name] = files
    return RecordedFiles(clients=clients, authorities=whole.authorities)
