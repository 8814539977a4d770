"""The texts among the outputs of a stack. Pure."""

import hashlib
from collections.abc import Sequence
from pathlib import Path

from etcd_cluster.etcd.kubeadm import (
    CA_FILE,
    CERT_FILE,
    CONFIG_MAP,
    EDIT_CONFIG_MAP,
    KEY_FILE,
    MANIFEST,
)
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.invocation import manual_page

ROTATION_PAGE = manual_page("certificates")


def endpoints(members: Sequence[Member]) -> list[str]:
    """The client URLs."""
    return [member.endpoint for member in members]


def member_outputs(members: Sequence[Member]) -> dict[str, dict[str, str]]:
    """Name to address, peer URL and client URL."""
    return {
        member.name: {
            "address": member.address,
            "peer_url": member.peer_url,
            "client_url": member.endpoint,
        }
        for member in members
    }


def kubeadm_external_etcd(
    members: Sequence[Member], credentials: Path, nodes: Sequence[str] = ()
) -> str:
    """The part of a kubeadm ClusterConfiguration (v1beta4) for this cluster, with its files.

    `nodes` are the control plane nodes on which `pulumi up` writes these files.
    """
    entries = "".join(f"      - {url}\n" for url in endpoints(members))
    comment = _copy_instructions(members, credentials)
    if nodes:
        comment = f"# 'pulumi up' keeps these files and endpoints current on {', '.join(nodes)}.\n"
    return (
        f"{comment}"
        "apiVersion: kubeadm.k8s.io/v1beta4\n"
        "kind: ClusterConfiguration\n"
        "etcd:\n"
        "  external:\n"
        f"    endpoints:\n{entries}"
        f"    caFile: {CA_FILE}\n"
        f"    certFile: {CERT_FILE}\n"
        f"    keyFile: {KEY_FILE}\n"
    )


def _copy_instructions(members: Sequence[Member], credentials: Path) -> str:
    return (
        "# On every control plane node, before 'kubeadm init' or 'join', "
        "copied from where 'pulumi up' ran:\n"
        f"#   {CA_FILE}  <- {credentials / 'ca.crt'}\n"
        f"#   {CERT_FILE}  <- {credentials / 'client.crt'}\n"
        f"#   {KEY_FILE}  <- {credentials / 'client.key'}, mode 0600\n"
        "# 'pulumi up' renews client.crt, but not these copies. "
        "Copy it again before the former one expires.\n"
        f"# When members changed, in {MANIFEST} of each, one after the other:\n"
        f"#   {_servers_flag(members)}\n"
        f"# and once the endpoints in the ConfigMap {CONFIG_MAP}, "
        "from which kubeadm writes this file again:\n"
        f"#   {EDIT_CONFIG_MAP}\n"
    )


def _servers_flag(members: Sequence[Member]) -> str:
    return f"--etcd-servers={','.join(endpoints(members))}"


def control_plane(
    members: Sequence[Member], credentials: Path, not_after: str, generations: Sequence[int] = (1,)
) -> dict[str, str]:
    """What control plane nodes have from this cluster, by its place there.

    Pulumi parses the YAML of `kubeadm_external_etcd` and prints it without its comments. It prints
    this as it is, and marks what changed. `generations` are those of the authorities in ca.crt.
    """
    ca_file = f"copy of {credentials / 'ca.crt'}"
    if generations != (1,):
        authorities = " and ".join(f"g{generation}" for generation in generations)
        ca_file += f", with the authorities {authorities}"
    return {
        CA_FILE: ca_file,
        CERT_FILE: f"copy of {credentials / 'client.crt'}, valid until {not_after[:10]}",
        KEY_FILE: f"copy of {credentials / 'client.key'}, mode 0600",
        MANIFEST: _servers_flag(members),
        EDIT_CONFIG_MAP: f"endpoints: {', '.join(endpoints(members))}",
    }


def new_files_warning(folder: Path, kubernetes: str, generation: int) -> str:
    """The warning during a rotation: which files clients need, and how to check them."""
    files = folder / kubernetes
    return (
        f"every client needs new files, which this run writes to {folder}/CLIENT. "
        "On every control plane node, one after the other, copy these files:\n"
        f"  {files / 'ca.crt'} -> {CA_FILE}\n"
        f"  {files / 'client.crt'} -> {CERT_FILE}\n"
        f"  {files / 'client.key'} -> {KEY_FILE}, mode 0600\n"
        f"Then restart its API server: move {MANIFEST} to another directory, "
        "wait until the API server has stopped, and move the file back. "
        "To check a node, run these commands. "
        f"The first one must print an issuer that ends in g{generation}. "
        f"The second one prints all trusted authorities: one subject must end in g{generation}:\n"
        f"  openssl x509 -noout -issuer -in {CERT_FILE}\n"
        f"  openssl crl2pkcs7 -nocrl -certfile {CA_FILE} | openssl pkcs7 -print_certs -noout\n"
        f"{ROTATION_PAGE} has the details"
    )


def other_clients_warning(folder: Path, clients: Sequence[str]) -> str:
    """The same warning if this run gives some clients their files, but not these."""
    return (
        f"these clients have no hosts in the configuration, and need new files: "
        f"{', '.join(clients)}. Copy them from {folder}/CLIENT, then restart the client "
        f"({ROTATION_PAGE})"
    )


def backup_password(operator_key: str) -> str:
    """The password of the backups.

    It lasts as long as the stack, also if `backup` is removed and written again.
    """
    text = f"etcd-cluster backup password\n{operator_key.strip()}"
    return hashlib.sha256(text.encode()).hexdigest()


def etcdctl_command(binary: str, members: Sequence[Member], credentials: Path) -> str:
    """An etcdctl command for all members, with the files of the client in `credentials`.

    etcdctl would connect to the members through a proxy that is set in the environment.
    """
    return f"env -u https_proxy -u HTTPS_PROXY {binary} {etcdctl_options(members, credentials)}"


def etcdctl_options(members: Sequence[Member], credentials: Path) -> str:
    """The options of etcdctl for the endpoints and the files of a client."""
    urls = ",".join(endpoints(members))
    return (
        f"--endpoints={urls} --cacert={credentials / 'ca.crt'}"
        f" --cert={credentials / 'client.crt'} --key={credentials / 'client.key'}"
    )
