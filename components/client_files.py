"""The credentials of clients as private files on this machine."""

import re
import shlex
import shutil
from collections.abc import Collection, Mapping
from functools import partial
from pathlib import Path

import pulumi

from etcd_cluster.components import operation, private_files
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.components.private_files import WriteGate
from etcd_cluster.operations.stack import recovery_files
from etcd_cluster.operations.stack.folders import Folders

CA, CERTIFICATE, KEY = FILES = ("ca.crt", "client.crt", "client.key")
PEM = re.compile("-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


def remove_other_clients(folder: Path, clients: Collection[str]) -> None:
    """Removes the files of all clients but these. Other files stay."""
    for directory in folder.glob("*/"):
        if directory.name not in clients:
            for name in FILES:
                (directory / name).unlink(missing_ok=True)
            if not any(directory.iterdir()):
                directory.rmdir()


def remove_with_stack(
    cluster: str, folders: Folders, opts: pulumi.ResourceOptions
) -> pulumi.Resource:
    """Makes `pulumi destroy` remove the files of all clients. `opts` lets it wait for the rollout.

    A stack that was refused has written no files, and those with its name belong to another stack.
    """
    folder = shlex.quote(str(folders.clients))
    names = " -o ".join(f"-name {name}" for name in FILES)
    # The files of other clusters of this stack are deeper.
    delete_files = f"find {folder} -maxdepth 2 -type f \\( {names} \\) -delete"
    delete_directories = f"find {folder} -type d -empty -delete"
    return operation.local_command(
        f"{cluster}-client-files",
        stdin="",
        delete=f"[ ! -d {folder} ] || {{ {delete_files} && {delete_directories}; }}",
        opts=opts,
    )


def write_after_gate(
    folders: Folders,
    ca_certificate: pulumi.Output[str],
    clients: Mapping[str, KeyPair],
    gate: WriteGate,
    *,
    former_ca: str = "",
) -> dict[str, Path]:
    """Writes the files of all clients. Returns the directory of each one.

    Every `pulumi up` writes them, so that another checkout gets them too. `former_ca` is the
    `ca_certificate` of the last run.
    """

    def replace_files(files: Mapping[str, Mapping[str, str]]) -> None:
        own_authorities = files["admin"][CA] + former_ca
        foreign = foreign_directories(folders.clients, own_authorities)
        gate.run(
            partial(_write_clients, folders, files, foreign), replaces_other_secrets=bool(foreign)
        )

    if not pulumi.runtime.is_dry_run():
        texts = {
            name: {CA: ca_certificate, CERTIFICATE: pair.certificate, KEY: pair.key}
            for name, pair in clients.items()
        }
        pulumi.Output.all(**texts).apply(replace_files)
    return {name: folders.clients / name for name in clients}


def foreign_directories(folder: Path, own_authorities: str) -> list[Path]:
    """The directories of clients that have a key, and trust none of these certificates."""
    own_certificates = set(PEM.findall(own_authorities))
    foreign = []
    for directory in sorted(key.parent for key in folder.glob(f"*/{KEY}")):
        trusted = PEM.findall(private_files.read_file(directory / CA))
        if own_certificates.isdisjoint(trusted):
            foreign.append(directory)
    return foreign


def _write_clients(
    folders: Folders, files: Mapping[str, Mapping[str, str]], foreign: Collection[Path]
) -> None:
    if foreign:  # with a lost state, they are the only copy
        archive = recovery_files.dated_path(folders.recovery, "clients")
        recovery_files.create_private_folder(archive)
        for client in foreign:
            shutil.move(client, archive)
        pulumi.log.warn(
            f"{folders.clients} had keys for another certificate authority. "
            f"They are now in {archive}"
        )
    remove_other_clients(folders.clients, files)
    for name, texts in files.items():
        private_files.write_files(folders.clients / name, texts)
