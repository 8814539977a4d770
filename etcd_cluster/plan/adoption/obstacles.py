"""Finds what prevents the takeover of one running etcd, and how to fix it. Pure."""

import re
import shlex
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import NamedTuple
from urllib.parse import urlsplit

from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import LOOPBACK, Member
from etcd_cluster.plan.adoption.kubeadm import manifest_obstacles
from etcd_cluster.plan.adoption.options import blocking_options, is_on
from etcd_cluster.state.accounts import tools_user
from etcd_cluster.state.adoption.former_etcd import FormerEtcd, FormerProcess
from etcd_cluster.state.adoption.urls import listened_urls, listens_on

PLAIN_PATH = re.compile(r"/[\w./@+:-]+")
LAST_HOUR = timedelta(hours=1)  # a certificate must outlast the run
ONE_AT_A_TIME = "and restart the members one at a time"
AS_ROOT = "on a member, run as etcd's root user"


class AdoptionObstacle(NamedTuple):
    """A problem that prevents a takeover, and the instruction that resolves it."""

    task: str  # a stable, machine-readable name
    problem: str
    instruction: str


IGNORED_CERTIFICATES = AdoptionObstacle(
    "use_client_cert_auth",
    "authentication is enabled without client-cert-auth, so etcd takes no user from a certificate. "
    "With that option, the gateway refuses certificates that have a common name",
    "give each client of the gateway a certificate without a common name, "
    f"set client-cert-auth to true {ONE_AT_A_TIME}",
)


def find_obstacles(former: FormerEtcd, member: Member, clock: float) -> list[AdoptionObstacle]:
    """Return what prevents adopting this running etcd as `member` at the Unix time `clock`."""
    now = datetime.fromtimestamp(clock, UTC)
    of_requests = (
        list(_tls_obstacles(former))
        or list(_listener_obstacles(former, member))
        or list(_certificate_obstacles(former, member, now))
        or list(_answer_obstacles(former, member))
    )
    return [
        *of_requests,
        *_starter_obstacles(former.process),
        *_data_obstacles(former.process),
        *_option_obstacles(former.process),
        *_client_obstacles(former, member),
    ]


def _tls_obstacles(former: FormerEtcd) -> Iterator[AdoptionObstacle]:
    for_clients = {urlsplit(url).scheme for url in listened_urls(former, "client")}
    for_peers = {urlsplit(url).scheme for url in listened_urls(former, "peer")}
    has_tls = "https" in for_clients and for_peers == {"https"}
    if former.elsewhere:
        yield AdoptionObstacle(
            "provide_files",
            f"etcd uses paths that the host does not have: {', '.join(former.elsewhere)}",
            f"give the host and etcd these files under the same paths, {ONE_AT_A_TIME}",
        )
    elif not (has_tls and former.server and former.peer):
        yield AdoptionObstacle(
            "use_tls",
            "etcd accepts clients or peers without TLS, or without a certificate signed by a CA",
            f"change the cluster to TLS, as {manual_page('adoption')} describes "
            f"(if only Patroni uses it, {manual_page('patroni')} has a shorter procedure)",
        )


def _listener_obstacles(former: FormerEtcd, member: Member) -> Iterator[AdoptionObstacle]:
    for port, url in (("client", member.client_url), ("peer", member.peer_url)):
        if not listens_on(former, port, url):
            yield AdoptionObstacle(
                "add_listener",
                f"etcd does not listen on {url}, but on {', '.join(listened_urls(former, port))}",
                "write its `address` and `ports` into the configuration, "
                f"or add that URL to listen-{port}-urls {ONE_AT_A_TIME}",
            )


def _certificate_obstacles(
    former: FormerEtcd, member: Member, now: datetime
) -> Iterator[AdoptionObstacle]:
    for certificate in filter(None, (former.server, former.peer)):
        if certificate.valid_until < now + LAST_HOUR:
            yield AdoptionObstacle(
                "renew_certificates",
                f"{certificate.path} or its CA expires on {certificate.valid_until.date()}. "
                "Only open connections still work, so a restarted member cannot join the others",
                "renew the certificates with the tool that made them",
            )
    if former.server and not {LOOPBACK, member.address} <= set(former.server.addresses):
        yield AdoptionObstacle(
            "add_addresses",
            f"{former.server.path} lacks one of the addresses {LOOPBACK} and {member.address}, "
            "which this program uses",
            "replace it with a certificate that has both addresses",
        )
    if former.peer and former.peer != former.server and member.address not in former.peer.addresses:
        yield AdoptionObstacle(
            "add_addresses",
            f"{former.peer.path} lacks {member.address}, at which the members will reach this one",
            "replace the peer certificate with one that also has this address",
        )
    if former.tools is None:
        yield AdoptionObstacle(
            "allow_client_use",
            "no certificate of the member is valid for clients, so this program cannot ask etcd",
            "replace the server certificate with one that also has the usage 'client auth'",
        )


def _answer_obstacles(former: FormerEtcd, member: Member) -> Iterator[AdoptionObstacle]:
    if not former.process.etcdctl:
        yield AdoptionObstacle(
            "install_etcdctl",
            "the host has no etcdctl, so this program cannot ask etcd",
            "install etcdctl on the host (on Debian, the package etcd-client)",
        )
    elif former.is_denied and former.tools:
        reads_certificates = is_on(former.process.options.get("client-cert-auth", ""))
        if not reads_certificates:
            yield IGNORED_CERTIFICATES
        is_of_stack = former.process.starter == "stack"
        user = tools_user(member.name) if is_of_stack else former.tools.common_name
        yield _denial_obstacle(user, is_checked=reads_certificates)
    elif not former.is_answering:
        yield AdoptionObstacle(
            "repair_former",
            f"etcd does not answer, or has no quorum ({former.complaint or 'no error output'})",
            with_commands(
                "repair the cluster until this check passes on a member",
                "etcdctl endpoint health --cluster",
            ),
        )


def _denial_obstacle(user: str, *, is_checked: bool) -> AdoptionObstacle:
    if not user:
        return AdoptionObstacle(
            "disable_authentication",
            "authentication is enabled, and the certificate of the member has no common name",
            with_commands(f"{AS_ROOT} (users and roles are kept)", "etcdctl auth disable"),
        )
    quoted = shlex.quote(user)
    problem = f"the common name {quoted} does not have the role root"
    condition = ""
    if not is_checked:
        problem = f"it was not checked whether the common name {quoted} has the role root"
        condition = f", unless 'etcdctl user get {quoted}' shows that role"
    return AdoptionObstacle(
        "grant_root",
        f"authentication is enabled, and {problem}. "
        "This program asks etcd with that certificate of the member. "
        "Until the takeover has ended, clients of etcd's gateway can use that role too",
        with_commands(
            f"{AS_ROOT}{condition}",
            f"(etcdctl user get {quoted} || etcdctl user add {quoted} --no-password)",
            f"etcdctl user grant-role {quoted} root",
        ),
    )


def _starter_obstacles(process: FormerProcess) -> Iterator[AdoptionObstacle]:
    if process.starter == "unknown":
        yield AdoptionObstacle(
            "use_unit",
            f"etcd runs in {process.started_by}, and this program cannot stop it there for good",
            f"start etcd as the main process of {paths.UNIT}, {ONE_AT_A_TIME}",
        )
    yield from map(AdoptionObstacle._make, manifest_obstacles(process))
    if process.dependent_units:
        yield AdoptionObstacle(
            "loosen_units",
            f"systemd stops {', '.join(process.dependent_units)} whenever etcd stops",
            with_commands(
                "list etcd.service only in Wants= and After= of these units, then run on that host",
                "systemctl daemon-reload",
            ),
        )


def _data_obstacles(process: FormerProcess) -> Iterator[AdoptionObstacle]:
    if process.starter == "stack":
        return
    for path in (process.data, process.log, *process.files):
        if not PLAIN_PATH.fullmatch(path):
            yield AdoptionObstacle(
                "rename_path",
                f"the path '{path}' contains a space or another special character",
                f"use a path without it, {ONE_AT_A_TIME}",
            )
    if process.is_log_on_other_disk:
        yield AdoptionObstacle(
            "move_log",
            f"the database and the write-ahead log are not both on the disk of {process.data}",
            "stop one member at a time, move its log to member/wal on that disk, "
            "remove wal-dir from its settings, and start it again",
        )
    if process.blocking_paths:
        yield AdoptionObstacle(
            "clear_paths",
            f"the takeover needs these paths, which exist: {', '.join(process.blocking_paths)}",
            "make sure that etcd does not use them, and move them away or unmount them",
        )
    is_in_own_data = f"{process.data}/".startswith(f"{process.own_data}/")
    if is_in_own_data and process.user not in {"root", "etcd"}:
        yield AdoptionObstacle(
            "change_user",
            f"etcd runs as {process.user}, who loses access to {paths.DATA} before the takeover",
            f"run etcd as root or as the user etcd, {ONE_AT_A_TIME}",
        )


def _option_obstacles(process: FormerProcess) -> Iterator[AdoptionObstacle]:
    if used := blocking_options(process.options):
        yield AdoptionObstacle(
            "remove_options",
            f"etcd runs with {', '.join(used)}, which this program does not support",
            f"remove these options if the cluster can do without them, {ONE_AT_A_TIME}",
        )


def _client_obstacles(former: FormerEtcd, member: Member) -> Iterator[AdoptionObstacle]:
    process = former.process
    if others := sorted(set(process.used_addresses) - {LOOPBACK, member.address}):
        yield AdoptionObstacle(
            "move_clients",
            f"clients are connected to {', '.join(others)}, "
            f"but the member will listen only on {member.address} and {LOOPBACK}",
            f"give these clients the endpoint {member.client_url}",
        )
    known_hosts = {urlsplit(url).hostname for url in process.api_server_endpoints}
    own_names = [name for name, addresses in former.resolved.items() if member.address in addresses]
    own_hosts = {LOOPBACK, "localhost", member.address, *own_names}
    is_only_member = known_hosts and known_hosts <= own_hosts
    if is_only_member and len(former.members) > 1:
        endpoints = ",".join(client_urls for _, _, client_urls in former.members)
        yield AdoptionObstacle(
            "add_endpoints",
            "the API server on this host knows only this member, so it fails during the restart",
            f"write --etcd-servers={endpoints} into kube-apiserver.yaml, on one host at a time",
        )
