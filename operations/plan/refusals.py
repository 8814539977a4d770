"""The text of every refusal: the danger or the obstacle, the members concerned, and the fix."""

from collections.abc import Iterable, Mapping

from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.health import HealthIssue

DATA = "/opt/etcd/data/member"

RECOVERY = "docs/recovery.md"
MAJORITY_LOST = f"If a majority of the members is lost, follow {RECOVERY}."

FOREIGN = "belongs to a cluster that another stack bootstrapped, so this host is not changed"


def listed(names: Iterable[str]) -> str:
    """The names, sorted and separated by commas."""
    return ", ".join(sorted(names))


def refusal(*words: str, retryable: bool = False) -> Refusal:
    """Joins the sentences to one text."""
    return Refusal(words=" ".join(words), retryable=retryable)


def nothing_to_plan_from(unseen: Iterable[str]) -> Refusal:
    """The configuration has no members, or some of their hosts were not checked."""
    if names := listed(unseen):
        return refusal(f"no plan, because the hosts of these members were not checked: {names}. Run the command again.")
    return refusal("no plan, because the configuration has no members. Add members to the configuration.")


def cluster_lost(known_cluster: str, names: Iterable[str], advice: str) -> Refusal:
    """The stack had a cluster, and no configured member has data or an identity of it."""
    return refusal(
        f"none of the configured members ({listed(names)}) belongs to this stack's cluster, {known_cluster}.",
        "No new, empty cluster is bootstrapped instead.",
        f"Put at least one member of {known_cluster} back into the configuration.",
        "If you need a new cluster instead, run 'pulumi destroy' and then 'pulumi up'.",
        advice,
    )


def other_cluster(cluster_id: str, known_cluster: str) -> Refusal:
    """The hosts have a cluster that this stack did not bootstrap. A cluster that was restored has another ID too."""
    return refusal(
        f"the cluster of this stack is {known_cluster}, but the hosts belong to another cluster, {cluster_id}.",
        "Correct the addresses in the configuration. If you restored the cluster from a snapshot, write the next line",
        f"into the configuration instead, then run 'pulumi up':\n  etcd-cluster:restored_cluster: \"{cluster_id}\"",
    )


def unreachable_before_bootstrap(unreachable_text: str) -> Refusal:
    """An unreachable host may hold the data of a cluster."""
    return refusal(
        f"these hosts are unreachable: {unreachable_text}.",
        "A new cluster is bootstrapped only when every host answers, because an unreachable host may hold data.",
        "Make these hosts reachable, then run the command again.",
    )


def foreign_etcd(names: Iterable[str]) -> Refusal:
    """An etcd runs that this program did not start."""
    return refusal(
        f"etcd runs on {listed(names)}, but this program did not start it.",
        "Stop and disable etcd.service on these hosts, then run the command again.",
    )


def foreign_cluster(names: Iterable[str]) -> Refusal:
    """Another stack bootstrapped a cluster on these hosts."""
    return refusal(
        f"these hosts belong to a cluster that another stack bootstrapped: {listed(names)}. They are not changed.",
        "If their addresses are wrong, correct the configuration. If the other cluster is not needed any more, destroy",
        "its stack. If the state of that stack is lost, import a copy with 'pulumi stack import'. Without a copy, save",
        "the data with '/opt/etcd/check/snapshot /root/etcd.db' on one of these hosts, for the command 'restore'. Then",
        "run 'systemctl disable --now etcd' on each of them, and move /opt/etcd/identity.json, /opt/etcd/initial.yml",
        f"and {DATA} away. Then run the command again.",
    )


def foreign_data(names: Iterable[str]) -> Refusal:
    """A data directory without the settings with which this program creates one."""
    return refusal(
        f"{DATA} on {listed(names)} was not created by this program.",
        "If you do not need these data, move the directory away, then run the command again.",
    )


def bootstrap_interrupted(holders: Iterable[str], others: Iterable[str]) -> Refusal:
    """The hosts have settings from different bootstraps, and no member was ever recorded as healthy."""
    return refusal(
        f"the bootstrap of this cluster was interrupted: there are data from it on {listed(holders)}, but no settings",
        f"from the same bootstrap on {listed(others)} (was a host rebuilt in between?).",
        _start_over(holders),
    )


def members_changed_during_bootstrap(holders: Iterable[str], begun: str, wanted: str) -> Refusal:
    """The list of members was edited before the bootstrap was finished."""
    return refusal(
        f"the bootstrap of this cluster began with the members {begun}, but the configuration now has {wanted}.",
        f"Restore the former members, and run the command again to finish the bootstrap. {_start_over(holders)}",
    )


def _start_over(holders: Iterable[str]) -> str:
    return (
        "No member was recorded as healthy yet. If you do not need the data, run 'systemctl disable --now etcd' and "
        f"move {DATA} away on {listed(holders)}, then run the command again for a new bootstrap."
    )


def two_clusters(memberships: Iterable[str]) -> Refusal:
    """The hosts have different cluster IDs."""
    return refusal(
        f"the hosts belong to more than one cluster: {'; '.join(memberships)}.",
        "Remove the hosts of the other cluster from the configuration. If you are restoring the cluster from a",
        f"snapshot, restore and start all members first ({RECOVERY}).",
    )


def other_bootstrap(names: Iterable[str]) -> Refusal:
    """Data under another token than the rest of the cluster."""
    return refusal(
        f"the data on {listed(names)} are from another bootstrap than the rest of the cluster.",
        f"If you do not need these data, run 'systemctl disable --now etcd' on {listed(names)} and move {DATA} and,",
        "if it exists, /opt/etcd/identity.json away. Then run the command again: the member joins without data.",
    )


def data_from_before_restore(names: Iterable[str]) -> Refusal:
    """Hosts that were lost when the others were restored, and that have returned."""
    return refusal(
        f"the data on {listed(names)} are from before the restore of this cluster, so they cannot be used any more.",
        f"Run 'systemctl disable --now etcd' on {listed(names)}, and move {DATA} and /opt/etcd/identity.json away.",
        "Then run the command again: the member joins without data.",
    )


def renamed(pairs: Iterable[str]) -> Refusal:
    """The same peer URL under another name."""
    return refusal(
        f"members have other names in the configuration than in the cluster: {listed(pairs)}.",
        "Write the names from the cluster into the configuration.",
    )


def moved(places: Mapping[str, str]) -> Refusal:
    """Members whose peer URL was edited: their address, or the peer port."""
    urls = "; ".join(f"{name} at {url}" for name, url in sorted(places.items()))
    return refusal(
        f"the cluster has {urls}, but the configuration has another address or ports.peer. Restore the former values.",
        "To change the address of a member, remove the member from the configuration and run 'pulumi up', then add it",
        "with the new address and run 'pulumi up' again. The peer port of a cluster cannot change.",
    )


def unreachable_host(unreachable_text: str, advice: str) -> Refusal:
    """A host of an existing cluster is unreachable. There is `advice` if the cluster has no quorum."""
    state = "The cluster does not answer" if advice else "The cluster has quorum"
    return refusal(
        f"these hosts are unreachable: {unreachable_text}. {state}.",
        "Make these hosts reachable, then run the command again.",
        *([advice] if advice else []),
    )


def alarms(raised: Iterable[str], stack: str) -> Refusal:
    """NOSPACE or CORRUPT."""
    reported = "; ".join(raised)
    fixes = {
        "CORRUPT": "The data of the members differ. 'etcdctl endpoint hashkv --cluster' shows which member differs. "
        "Stop etcd on its host, run 'etcdctl alarm disarm', then raise `rebuild` of that member and run 'pulumi up'.",
        "NOSPACE": "The database has reached its quota, and accepts no writes. Raise settings.quota, and run the "
        f"command again. Or make the database smaller:\n  {command_line('free-space', stack)}",
    }
    return refusal(f"etcd reports an alarm: {reported}.", *(fix for alarm, fix in fixes.items() if alarm in reported))


def no_quorum(healthy: int, of: int, issues: Iterable[HealthIssue], advice: str) -> Refusal:
    """Too few healthy members for any change."""
    lines = "\n".join(str(issue) for issue in issues)
    return refusal(
        f"only {healthy} of {of} members are healthy, which is less than a quorum, so nothing is changed.",
        f"Repair these members, then run the command again:\n{lines}\n{advice}",
    )


def release(wanted: str, words: str) -> Refusal:
    """The cluster cannot change from the running release to this one."""
    return refusal(f"the members cannot change to etcd {wanted}: {words}")


def needs_repair(causes: Mapping[str, str], advice: str = "") -> Refusal:
    """Members that cannot start, each with its cause and the fix. To wait for them would not help."""
    sentences = [f"{name}: {cause}." for name, cause in sorted(causes.items())]
    return refusal(*sentences, *([advice] if advice else []))
