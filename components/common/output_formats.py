"""Formats the values of stack outputs, and the warnings about new client files. Pure."""

import hashlib
from collections.abc import Sequence
from pathlib import Path

from etcd_cluster.common.invocation import manual_page
from etcd_cluster.etcd.kubeadm import (
    CA_FILE,
    CERT_FILE,
    CONFIG_MAP,
    EDIT_CONFIG_MAP,
    KEY_FILE,
    MANIFEST,
)
from etcd_cluster.etcd.members import Member

ROTATION_PAGE = manual_page("certificates")


def endpoints(members: Sequence[Member]) -> list[str]:
    """Return the client URLs of the members."""
    return [member.endpoint for member in members]


def member_outputs(members: Sequence[Member]) -> dict[str, dict[str, str]]:
    """Return the address, peer URL and client URL of each member, by name."""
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
    """Return the external etcd section of a kubeadm ClusterConfiguration (v1beta4).

    `nodes` lists the control plane nodes on which `pulumi up` writes the client files.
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
    """Describe each file and setting that Kubernetes control plane nodes need, by location.

    Pulumi parses the YAML of `kubeadm_external_etcd` and prints it without comments. It prints this
    output unchanged and marks what changed. `generations` lists the CA generations in ca.crt.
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
    """Return the CA rotation warning that says which files to copy to Kubernetes nodes."""
    files = folder / kubernetes
    return (
        f"the client {kubernetes} needs new files, which this run writes. "
        "On every control plane node, one after the other, copy these files:\n"
        f"  {files / 'ca.crt'} -> {CA_FILE}\n"
        f"  {files / 'client.crt'} -> {CERT_FILE}\n"
        f"  {files / 'client.key'} -> {KEY_FILE}, mode 0600\n"
        f"Then restart its API server: move {MANIFEST} to another directory, "
        "wait until the API server has stopped, and move the file back. "
        "To check a node, run these commands. "
        f"The first one must print an issuer that ends in g{generation}. "
        f"The second one prints all trusted CAs: one subject must end in g{generation}:\n"
        f"  openssl x509 -noout -issuer -in {CERT_FILE} &&\n"
        f"  openssl crl2pkcs7 -nocrl -certfile {CA_FILE} | openssl pkcs7 -print_certs -noout\n"
        f"{ROTATION_PAGE} has the details"
    )


def other_clients_warning(folder: Path, clients: Sequence[str]) -> str:
    """Return the CA rotation warning that `clients` need their new files copied by hand."""
    return (
        f"these clients have no hosts in the configuration, and need new files: "
        f"{', '.join(clients)}. Copy them from {folder}/CLIENT, then restart the client "
        f"({ROTATION_PAGE})"
    )


def backup_password(operator_key: str) -> str:
    """Derive the backup password from the stack's own SSH private key (`operator_key`).

    It stays the same for the life of the stack, even if `backup` is removed and added again.
    """
    text = f"etcd-cluster backup password\n{operator_key.strip()}"
    return hashlib.sha256(text.encode()).hexdigest()


def etcdctl_command(binary: str, members: Sequence[Member], credentials: Path) -> str:
    """Return an etcdctl command for all members, with the client files in `credentials`.

    It unsets the proxy variables, because etcdctl would otherwise connect through the proxy.
    """
    return f"env -u https_proxy -u HTTPS_PROXY {binary} {etcdctl_options(members, credentials)}"


def etcdctl_options(members: Sequence[Member], credentials: Path) -> str:
    """Return the etcdctl options for the endpoints and the client files."""
    urls = ",".join(endpoints(members))
    return (
        f"--endpoints={urls} --cacert={credentials / 'ca.crt'}"
        f" --cert={credentials / 'client.crt'} --key={credentials / 'client.key'}"
    )
