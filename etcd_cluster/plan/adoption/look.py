"""Describes a cluster that this stack did not start, and the effects of adopting it. Pure."""

from collections.abc import Iterator, Mapping

from etcd_cluster.etcd import paths
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.state.adoption.former_etcd import KEPT, FormerCertificate, FormerEtcd

OLDEST_MINOR, NEXT_MINOR = "3.4", "3.5"  # taking over 3.4 also upgrades it to 3.5


def minor_for_takeover(version: str) -> str:
    """Return the minor version of etcd that adopts `version`: the same one, but 3.5 for 3.4."""
    minor = minor_version(version)
    return NEXT_MINOR if minor == OLDEST_MINOR else minor


def describe_formers(formers: Mapping[str, FormerEtcd]) -> str:
    """Describe each etcd process to be adopted: version, IDs, data paths and certificates."""
    lines = []
    for name, former in formers.items():
        process = former.process
        cluster = f"member {former.member_id} of the cluster {former.cluster_id}"
        answer = cluster if former.cluster_id else "which does not answer"
        lines.append(f"{name}: {f'etcd {former.version}'.strip()}, {answer}")
        lines.append(f"  - started by {process.started_by}, as the user {process.user}")
        lines.append(f"  - data in {process.data}, write-ahead log in {process.log}")
        lines += [f"  - {line}" for line in _certificate_lines(former)]
    return "\n".join(lines)


def _certificate_lines(former: FormerEtcd) -> Iterator[str]:
    if former.server == former.peer:
        ports = {"certificate for clients and peers": former.server}
    else:
        ports = {"certificate for clients": former.server, "certificate for peers": former.peer}
    for title, certificate in ports.items():
        yield f"{title}: {_certificate_text(certificate) if certificate else 'none'}"


def _certificate_text(certificate: FormerCertificate) -> str:
    text = (
        f"{certificate.path} until {certificate.expires.date()}, CA {certificate.authorities_path}"
    )
    end = certificate.authority_expires
    return f"{text} until {end.date()}" if end else text


def describe_takeovers(formers: Mapping[str, FormerEtcd]) -> str:
    """Describe how adopting these etcd processes affects each host and the whole cluster."""
    lines = [f"{name}: {'; '.join(_effects(former))}." for name, former in formers.items()]
    versions = {minor_version(former.version) for former in formers.values()}
    if OLDEST_MINOR in versions:
        lines.append(
            f"The last takeover cannot be undone: etcd {OLDEST_MINOR} cannot read the data then. "
            "Each other member is given back if it is not healthy."
        )
    else:
        lines.append("A member that is not healthy after its takeover is given back.")
    if any(former.process.starter != "stack" for former in formers.values()):
        lines.append("Afterwards, a firewall closes the peer port to other hosts.")
    return "\n".join(lines)


def _effects(former: FormerEtcd) -> Iterator[str]:
    process = former.process
    yield "etcd restarts once, with its data and its certificates"
    if process.starter == "stack":
        yield "the other stack cannot change it any more"
        return
    if process.moves_disk:
        yield f"/etc/fstab mounts the disk of {process.disk} at {paths.DATA} instead"
    elif process.disk:
        yield f"the data stays on the disk of {process.disk}, and is mounted at {paths.DATA}"
    elif process.data != process.own_data:
        yield f"the data moves to {paths.DATA}"
    if process.files:
        yield f"these files move to {KEPT}/files: {', '.join(process.files)}"
    if process.package:
        yield f"the package {process.package} is removed"
    if process.starter == "pod":
        yield "the next 'kubeadm upgrade' needs etcd.external in the ConfigMap kubeadm-config"
