"""Builds the problems and refusals for client hosts that cannot be fully updated. Pure."""

from collections.abc import Collection, Iterator
from typing import Literal

from etcd_cluster.advice.actions import (
    AGAIN,
    UP,
    ByHand,
    OnHost,
    RemoveKey,
    RepairClient,
    RevertKeys,
    SetKey,
)
from etcd_cluster.advice.fixes import Action, Fix, FixOption, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import with_period
from etcd_cluster.config.namespace import key_path
from etcd_cluster.etcd import kubeadm
from etcd_cluster.etcd.firewall import excludes
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.client_hosts.hosts import ClientTarget, ObservedClientHost, client_key
from etcd_cluster.state.client_hosts.texts import PASSWORD
from etcd_cluster.state.desired import Desired

EMPTY_ETCD = "Restore them first: with an empty etcd, Kubernetes stops all its pods."
IS_DENIED = "its log shows 'permission denied'"
NO_LONGER_NEEDED = "it no longer needs etcd"
# Pods of other clusters can run API servers too, but not in the network of the host.
END_API_SERVER = "pkill --exact --ns 1 --nslist net kube-apiserver"
NEW_LOGIN = (
    "Restart the client after the switch: with a password, it must log in again. "
    f"For Patroni, first read {manual_page('patroni')}: the order of its hosts matters."
)


class ClientProblem(Record):
    """The reason why a run leaves one client host wholly or partly unchanged, and the fix."""

    name: str
    # `waits`: the host is updated after a repair. `by_hand`: the user maintains its files.
    # `foreign`: it does not use this cluster.
    kind: Literal["waits", "by_hand", "foreign"] = "waits"
    message: str
    fix: Fix

    @property
    def headline(self) -> str:
        """The client host's name and its problem, as a sentence."""
        return with_period(f"{self.name}: {self.message}")

    def __str__(self) -> str:
        """Return the client host's name, its problem and the fix as one message."""
        return problem_with_fix(f"{self.name}: {self.message}", self.fix)


def remove_host_option(target: ClientTarget, when: str = "the host is gone for good") -> FixOption:
    """Return the fix option that removes this client host from the configuration."""
    return fix_option(RemoveKey(key=target.key), UP, when=when)


def repair_action(target: ClientTarget, part: Literal["host", "client", "kubelet"]) -> RepairClient:
    """Return the fix action that asks the user to repair a client's host, process or kubelet."""
    return RepairClient(client=target.client.name, host=target.host.name, part=part)


def unreachable_client(target: ClientTarget, reason: str) -> ClientProblem:
    """Return the problem for an unreachable client host."""
    return ClientProblem(
        name=target.name,
        message=f"the host is unreachable, so its files and endpoints were not checked: {reason}",
        fix=(fix_option(repair_action(target, "host"), UP), remove_host_option(target)),
    )


def unreadable_client(target: ClientTarget, reason: str) -> ClientProblem:
    """Return the problem for a client host whose files cannot be read because of `reason`."""
    return ClientProblem(name=target.name, message=reason, fix=_repair_by_hand(target))


def _repair_by_hand(target: ClientTarget) -> Fix:
    repair = ByHand(
        task="repair_node", text=f"on {target.host.name}, remove the cause of this error"
    )
    return fix_option(repair, UP), remove_host_option(target, "you keep its files current yourself")


def other_etcd(
    target: ClientTarget, host: ObservedClientHost, cluster_ids: Collection[str]
) -> ClientProblem:
    """Return the problem for a client of another etcd, which could lose its data in a switch."""
    endpoints = f" ({comma_list(host.endpoints)})" if host.endpoints else ""
    key = client_key(target.client.name, "switch_to")
    when = "this cluster has the data that the client needs"
    note = EMPTY_ETCD if target.is_kubeadm else ""
    if PASSWORD in target.texts:
        note = NEW_LOGIN
    fix_options = [
        fix_option(SetKey(key=key, value=one), UP, when=when, note=note) for one in cluster_ids
    ]
    return ClientProblem(
        name=target.name,
        kind="foreign",
        message=f"it uses another etcd{endpoints}, and trusts no CA of this stack. "
        "So it is not changed",
        fix=(*fix_options, remove_host_option(target, "it must keep its etcd")),
    )


def second_cluster(target: ClientTarget) -> ClientProblem:
    """Return the problem for an API server that also uses its files for a second etcd cluster."""
    note = f"{manual_page('component')} has files that work for two clusters."
    return ClientProblem(
        name=target.name,
        kind="by_hand",
        message=f"it has the flag {kubeadm.OVERRIDES}, so it uses its files for another etcd too. "
        "It is not changed",
        fix=(fix_option(RemoveKey(key=target.key), UP, note=note),),
    )


def unusable_node(target: ClientTarget, problem: str) -> ClientProblem:
    """Return the problem for a node whose API server cannot be changed or checked."""
    return ClientProblem(
        name=target.name,
        message=f"{problem}, so the API server is not changed",
        fix=_repair_by_hand(target),
    )


def not_mounted(target: ClientTarget) -> ClientProblem:
    """Return the problem for an API server whose pod does not mount the etcd client files."""
    mount = ByHand(
        task="mount_in_pod",
        text=f"add a hostPath volume for the directory {kubeadm.PKI} to {kubeadm.MANIFEST} on "
        f"{target.host.name}, and mount it at the same path",
    )
    note = "Below that directory, no link and no other mount may lead elsewhere."
    return ClientProblem(
        name=target.name,
        message=f"the pod of the API server does not mount the files for etcd in {kubeadm.PKI}, "
        "so the API server is not changed",
        fix=(
            fix_option(mount, UP, note=note),
            remove_host_option(target, "you keep its files current yourself"),
        ),
    )


def manifest_copies(target: ClientTarget, host: ObservedClientHost) -> ClientProblem:
    """Return the problem for an API server with a stray copy of its static pod manifest."""
    note = "The API server can restart then, so do this on one node at a time."
    return ClientProblem(
        name=target.name,
        message=f"{_copies_text(host)}, so no run can change its flags or stop it",
        fix=(fix_option(_move_copies_action(target, host), UP, note=note),),
    )


def refuse_running_copies(nodes: Collection[tuple[ClientTarget, ObservedClientHost]]) -> Refusal:
    """Refuse a restore because manifest copies would keep these API servers running."""
    lines = "".join(f"{host.name}: {_copies_text(host)}.\n" for _, host in nodes)
    moves = [_move_copies_action(target, host) for target, host in nodes]
    return refusal(
        f"these API servers cannot be stopped for the restore:\n{lines}", fix_option(*moves, AGAIN)
    )


def _copies_text(host: ObservedClientHost) -> str:
    return f"the kubelet can also start the API server from {comma_list(host.manifest_copies)}"


def _move_copies_action(target: ClientTarget, host: ObservedClientHost) -> ByHand:
    text = f"move each such file out of {kubeadm.MANIFESTS} on {target.host.name}"
    if host.api_server is None:
        text = f"rename the file that must stay to {kubeadm.MANIFEST} on {target.host.name}"
    return ByHand(task="move_manifest_copies", text=text)


def no_kubelet(target: ClientTarget) -> ClientProblem:
    """Return the problem for a node that has no running kubelet to restart the API server."""
    return ClientProblem(
        name=target.name,
        message="the unit kubelet does not run, so the API server cannot be restarted",
        fix=(fix_option(repair_action(target, "kubelet"), UP), remove_host_option(target)),
    )


def not_working(target: ClientTarget, reason: str, desired: Desired) -> ClientProblem:
    """Return the problem for a client that fails for `reason`, although its files are current."""
    fix = (*repair_options(target, desired), remove_host_option(target, NO_LONGER_NEEDED))
    return ClientProblem(name=target.name, message=reason, fix=fix)


def repair_options(target: ClientTarget, desired: Desired) -> Iterator[FixOption]:
    """Yield the fix options for a client that cannot use etcd, the most likely cause first."""
    if _is_outside_networks(target, desired):
        yield allow_host_option(target, desired)
    access = key_path(client_key(target.client.name, "access"))
    grant = ByHand(task="correct_access", text=f"correct {access}")
    if desired.authentication:
        yield fix_option(_restart_action(target), UP, when=IS_DENIED)
        yield fix_option(grant, UP, when="it is still denied after a restart")
    elif desired.authentication is None and desired.root_tools:  # the key was removed
        yield fix_option(grant, SetKey(key=("authentication",), value="true"), UP, when=IS_DENIED)
    yield fix_option(repair_action(target, "client"), UP)


def allow_host_option(target: ClientTarget, desired: Desired) -> FixOption:
    """Return the fix option for a client host that the members' firewalls block."""
    text = f"allow {target.host.name} in `client_networks`, and in the members' own firewalls"
    if _is_outside_networks(target, desired):
        text = f"correct `client_networks`, so that it includes {target.host.login.address}"
    return fix_option(ByHand(task="allow_client", text=text), UP)


def _is_outside_networks(target: ClientTarget, desired: Desired) -> bool:
    """Return whether `client_networks` lacks the host's SSH address. It may have others."""
    address = target.host.login.address
    is_member = address in {member.host.address for member in desired.members}
    return not is_member and excludes(desired.client_networks, address)


def _restart_action(target: ClientTarget) -> Action:
    """Return the action after which the client connects with its current certificate."""
    if target.is_kubeadm:  # the kubelet starts it again
        return OnHost(members=(target.host.name,), command=END_API_SERVER)
    return ByHand(task="restart_client", text=f"restart {target.name}")


def changed_files(target: ClientTarget) -> ClientProblem:
    """Return the problem for a client host whose files were edited, so that a reload may fail."""
    return ClientProblem(
        name=target.name,
        message="its files were changed on the host, and this step cannot repair them",
        fix=(),
    )


def last_ready(
    target: ClientTarget, others: Collection[tuple[ClientTarget, ObservedClientHost]]
) -> ClientProblem:
    """Return the problem for an API server that must restart but is the only ready one."""
    repairs = [
        repair_action(other, "host" if host.unreachable else "client") for other, host in others
    ]
    removals = [RemoveKey(key=other.key) for other, _ in others]
    return ClientProblem(
        name=target.name,
        message="it needs a restart for its CAs, name or endpoints, "
        "but it is the last API server that is ready",
        fix=(
            fix_option(*repairs, UP),
            fix_option(
                *removals, UP, when="Kubernetes may be without an API server during the restart"
            ),
        ),
    )


def refuse_lock_out(leaving: Collection[str], problem: ClientProblem) -> Refusal:
    """Return the refusal to remove members that are the only endpoints of a client host."""
    return refusal(
        f"{comma_list(leaving)} cannot leave: {problem.name} knows no other member, "
        f"and cannot get new endpoints now.\n{problem.headline}",
        *problem.fix,
        fix_option(RevertKeys(keys=(("members",),)), UP, when="the change of members can wait"),
    )


def refuse_lost_names(names: Collection[str], problem: ClientProblem) -> Refusal:
    """Return the refusal to drop DNS names from certificates while a client has no others."""
    keep = ByHand(task="keep_names", text="add each of these names to `names` of its member")
    return refusal(
        f"the certificates cannot lose {comma_list(names)}: {problem.name} has no other endpoint, "
        f"and cannot get new ones now.\n{problem.headline}",
        *problem.fix,
        fix_option(keep, UP, when="the certificates can keep the names for now"),
    )


def refuse_missing_password(problem: ClientProblem) -> Refusal:
    """Refuse to enable authentication, because a gateway client cannot get its credentials."""
    return refusal(
        f"authentication is not turned on: {problem.name} would be locked out without its "
        f"password and its new certificate.\n{problem.headline}",
        *problem.fix,
    )


def refuse_previous_user(user: str, problem: ClientProblem) -> Refusal:
    """Return the refusal to lock out an etcd user that a client host has not stopped using."""
    return refusal(
        f"{user} keeps its access: {problem.name} still uses that name, "
        f"and would be locked out.\n{problem.headline}",
        *problem.fix,
    )


def refuse_password_change(client: str, key: str, problem: ClientProblem) -> Refusal:
    """Return the refusal to change a client's password while one of its hosts cannot get it.

    `key` is the client's configuration key to revert: "password" or "gateway".
    """
    revert = RevertKeys(keys=(client_key(client, key),))
    return refusal(
        f"the password of {client} is not changed: {problem.name} would be locked out "
        f"without its new files.\n{problem.headline}",
        *problem.fix,
        fix_option(revert, UP, when="you have changed this key, and that can wait"),
    )
