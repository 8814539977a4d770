"""An etcd that this stack did not start, and the progress of its takeover. Pure."""

from collections.abc import Mapping
from datetime import datetime
from typing import Annotated, Literal

from pydantic import ConfigDict

from etcd_cluster.common.record import Record
from etcd_cluster.etcd import paths
from etcd_cluster.state.desired import AS_REVISION

KEPT = paths.ROOT / "former"  # the files of the former etcd
ADOPTED = "-adopted-"  # marks an adopted cluster's token: its ID alone proves no ownership
NO_PREFIX = "(a new stack)"  # of a stack that has no resources yet: no token begins with it

# etcd.service; the same from a Debian package; a static pod; this program, for another stack.
Starter = Literal["unit", "package", "pod", "stack", "unknown"]


def adopted_token(token_prefix: str, cluster_id: str) -> str:
    """Return the cluster token for an adopted cluster, which is the same in every run."""
    return f"{token_prefix}{ADOPTED}{cluster_id}"


class FormerProcess(Record):
    """How an etcd was started, and where its files are."""

    pid: int
    program: str
    starter: Starter
    started_by: str  # for messages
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
    blocking_paths: tuple[str, ...] = ()  # existing paths in the way of the data or the WAL
    dependent_units: tuple[str, ...] = ()  # systemd stops them together with etcd
    used_addresses: tuple[str, ...] = ()  # local addresses that clients are connected to
    api_server_endpoints: tuple[str, ...] = ()  # of a static pod on this host
    etcdctl: str = ""


class FormerCertificate(Record):
    """The certificate of one port, and the CAs that the port trusts."""

    path: str
    key_path: str
    authorities_path: str
    authorities: tuple[str, ...]  # in PEM format
    expires: datetime
    authority_expires: datetime | None  # None: no trusted CA signed it
    addresses: tuple[str, ...]
    names: tuple[str, ...] = ()  # DNS names
    is_for_clients: bool
    is_rsa: bool
    common_name: str = ""

    @property
    def valid_until(self) -> datetime:
        """When the certificate or its CA expires, whichever is first."""
        return min(self.expires, self.authority_expires or self.expires)


class FormerEtcd(Record):
    """A former etcd on one host: its process, certificates and reported status."""

    model_config = ConfigDict(serialize_by_alias=True)

    process: FormerProcess
    elsewhere: tuple[str, ...] = ()  # paths that it uses, but that do not exist on the host
    server: FormerCertificate | None = None
    peer: FormerCertificate | None = None
    cluster_id: str = ""  # empty: it does not answer
    member_id: str = ""
    name: str = ""  # in the member list
    version: str = ""
    file_set: Annotated[str, AS_REVISION] = ""  # only if another stack started it
    # Name, peer URLs and client URLs of all members.
    members: tuple[tuple[str, str, str], ...] = ()
    resolved: Mapping[str, tuple[str, ...]] = {}  # the addresses of the DNS names in these URLs
    has_authentication: bool = False
    is_denied: bool = False  # it has authentication, and the certificate that asks is not root
    complaint: str = ""

    @property
    def is_answering(self) -> bool:
        """Whether this etcd answered the status, member list and read requests."""
        return bool(self.cluster_id) and not self.complaint

    @property
    def tools(self) -> FormerCertificate | None:
        """A certificate of this etcd that etcdctl can use as a client, or None if there is none."""
        usable = (one for one in (self.server, self.peer) if one and one.is_for_clients)
        return next(usable, None)


class Takeover(Record):
    """A host's record of the takeover of its member."""

    stage: Literal["begun", "returning", "taken"]
    token: str
    former: FormerEtcd | None = None  # not read in the stage `taken`


class Adopted(Record):
    """What a stack remembers of the cluster that it has adopted."""

    cluster_id: str
    # The machine of each member. Only these machines have certificates from the former CAs.
    members: Mapping[str, str]
    authorities: Mapping[str, tuple[str, ...]]  # by plane, in PEM format
    expires: datetime  # earliest expiry of the former certificates and CAs
