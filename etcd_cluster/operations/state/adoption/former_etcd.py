"""An etcd that this stack has not started, and how far its takeover is. Pure."""

from collections.abc import Mapping
from datetime import datetime
from typing import Literal

from etcd_cluster.etcd import paths
from etcd_cluster.operations.state.desired import Record

KEPT = paths.ROOT / "former"  # the files of the former etcd
ADOPTED = "-adopted-"  # in the token of an adopted cluster: no other stack accepts it by its ID
NO_PREFIX = "(a new stack)"  # of a stack that has no resources yet: no token begins with it

# etcd.service; the same from a Debian package; a static pod; this program, for another stack.
Starter = Literal["unit", "package", "pod", "stack", "unknown"]


def adopted_token(token_prefix: str, cluster_id: str) -> str:
    """The token that all members get. It is the same in a run that finishes a killed one."""
    return f"{token_prefix}{ADOPTED}{cluster_id}"


class FormerProcess(Record):
    """How an etcd was started, and where its files are."""

    pid: int
    program: str
    starter: Starter
    started_by: str  # for people
    package: str = ""
    owner: str  # "UID:GID"
    user: str
    options: Mapping[str, str]  # by the names of their flags
    files: tuple[str, ...]  # those that the takeover moves to KEPT
    data: str
    log: str
    own_data: str  # the data directory of this program, without symbolic links
    disk: str = ""  # the mount point of `data`, if `own_data` is on another file system
    moves_disk: bool = False  # to `own_data`, where `kubeadm reset` does not empty it
    manifest_copies: tuple[str, ...] = ()  # other files from which the kubelet starts etcd
    is_log_on_other_disk: bool = False
    blocking_paths: tuple[str, ...] = ()  # they are where the data or the log have to go
    dependent_units: tuple[str, ...] = ()  # systemd stops them together with etcd
    used_addresses: tuple[str, ...] = ()  # of this host, to which clients are connected
    api_server_endpoints: tuple[str, ...] = ()  # of a static pod on this host
    etcdctl: str = ""


class FormerCertificate(Record):
    """The certificate of one port, and the authorities that this port trusts."""

    path: str
    key_path: str
    authorities_path: str
    authorities: tuple[str, ...]  # in PEM format
    expires: datetime
    authority_expires: datetime | None  # None: no trusted authority has signed it
    addresses: tuple[str, ...]
    names: tuple[str, ...] = ()  # of DNS
    is_for_clients: bool
    is_rsa: bool
    common_name: str = ""

    @property
    def valid_until(self) -> datetime:
        """When it or its authority expires."""
        return min(self.expires, self.authority_expires or self.expires)


class FormerEtcd(Record):
    """An etcd that runs on a host, and what it answers."""

    process: FormerProcess
    elsewhere: tuple[str, ...] = ()  # its paths that the host does not have
    server: FormerCertificate | None = None
    peer: FormerCertificate | None = None
    cluster_id: str = ""  # empty: it does not answer
    member_id: str = ""
    name: str = ""  # in the member list
    version: str = ""
    revision: str = ""  # of this program, if it was started for another stack
    # Name, peer URLs and client URLs of all members.
    members: tuple[tuple[str, str, str], ...] = ()
    resolved: Mapping[str, tuple[str, ...]] = {}  # the addresses of the DNS names in these URLs
    has_authentication: bool = False
    is_denied: bool = False  # it has authentication, and the certificate that asks is not root
    complaint: str = ""

    @property
    def is_answering(self) -> bool:
        """Whether it has answered all requests."""
        return bool(self.cluster_id) and not self.complaint

    @property
    def tools(self) -> FormerCertificate | None:
        """The certificate with which etcdctl can ask it."""
        usable = (one for one in (self.server, self.peer) if one and one.is_for_clients)
        return next(usable, None)


class Takeover(Record):
    """The record on a host whose member this program takes over."""

    stage: Literal["begun", "returning", "taken"]
    token: str
    former: FormerEtcd | None = None  # not read in the stage `taken`


class Adopted(Record):
    """What a stack remembers of the cluster that it has adopted."""

    cluster_id: str
    # The machine of each member. Only these have certificates of the former authorities.
    members: Mapping[str, str]
    authorities: Mapping[str, tuple[str, ...]]  # by plane, in PEM format
    expires: datetime  # the first of the former certificates and authorities
