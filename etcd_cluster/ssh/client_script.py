"""Builds the scripts that run on client hosts."""

from collections.abc import Iterable

from etcd_cluster.etcd import kubeadm
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts.hosts import ClientTarget, file_mode


def client_script(verb: str, target: ClientTarget, **values: str) -> Script:
    """Return the script client_hosts_VERB.sh, with this client's paths as variables."""
    places = {
        "DIRECTORY": target.client.directory,
        "RECORDS": target.records,
        "FILES": file_lines(target, target.paths).rstrip("\n"),
        "MANIFEST": kubeadm.MANIFEST if target.is_kubeadm else "",
        "STOPPED": kubeadm.STOPPED_MANIFEST if target.is_kubeadm else "",
        "ADMIN_CONF": kubeadm.ADMIN_CONF,
    }
    return Script(f"client_hosts_{verb}", {**places, **values})


def file_lines(target: ClientTarget, names: Iterable[str]) -> str:
    """Return a `NAME MODE PATH` line for each named file of a client on its host."""
    return "".join(f"{name} {file_mode(name)} {target.paths[name]}\n" for name in names)
