"""Reports what remains on a host after an uninstall, and how to remove it. Pure."""

from collections.abc import Iterator, Sequence

from etcd_cluster.advice.actions import ByHand, OnHost
from etcd_cluster.advice.faults import reported_fault, with_sentences
from etcd_cluster.advice.fixes import Action, FixOption, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.etcd import paths
from etcd_cluster.state.desired import Desired

STOP_UNITS = (
    "systemctl disable --now etcd etcd-firewall $(cd /etc/systemd/system && ls etcd-*.timer)"
)
KEEP = "move /opt/etcd/data and /opt/etcd/snapshots to a safe place outside of /opt/etcd"
DELETE = (
    "delete the files of these units in /etc/systemd/system, /opt/etcd, /usr/local/bin/etcdctl, "
    "and the etcd-cluster block in /etc/hosts"
)
REPAIRED = "you have repaired the host"
# The parts of uninstall.sh that leave only one thing behind if they fail.
LEFTOVERS = {
    "timers": f"the timers etcd-* of this program in {paths.UNIT.parent}",
    "firewall": f"{paths.FIREWALL_UNIT} and {paths.AFTER_FLUSH}",
    "rules": "the rules for etcd in firewalld or ufw",
    "hosts": f"the etcd-cluster block in {paths.HOSTS}",
    "link": f"the link {paths.WRAPPER}",
    "time": str(paths.TIME_SOURCES),
    "uploads": "the files ~/.etcd-cluster-*.archive",
    "user": "the user etcd",
}
PARTS_BY_HAND = ("timers", "firewall", "hosts", "link")  # `uninstall_by_hand_option` has them


def uninstall_by_hand_option(name: str, desired: Desired, when: str) -> FixOption:
    """Return the procedure for uninstalling etcd manually."""
    names = (name,)
    actions: list[Action] = [OnHost(members=names, command=STOP_UNITS)]
    if desired.on_leave == "keep_data":
        actions.append(ByHand(task="keep_data", text=KEEP, members=names))
    actions.append(ByHand(task="delete_installation", text=DELETE, members=names))
    return fix_option(*actions, when=when)


def failed_parts_warnings(name: str, failures: Sequence[str], desired: Desired) -> Iterator[str]:
    """Yield warnings for the failed parts of an uninstall. Each failure is "PART ERROR"."""
    errors = {}
    for failure in failures:
        part, _, printed = failure.partition(" ")
        error = with_sentences(printed) if reported_fault(printed) else printed.partition(". ")[0]
        errors[part] = error or "no error output"
    serious = [error for part, error in errors.items() if part not in LEFTOVERS]
    if serious:
        keys = "are still on the host" if "keys" in errors else "were deleted"
        problem = (
            f"{name}: etcd was not uninstalled from this host completely: "
            f"{serious[0].rstrip('.')}. The private keys of {name} {keys}"
        )
        yield problem_with_fix(problem, [uninstall_by_hand_option(name, desired, REPAIRED)])
    for part, error in errors.items():
        if part in LEFTOVERS and not (serious and part in PARTS_BY_HAND):
            yield f"{name}: remove {LEFTOVERS[part]} by hand. The uninstall could not: {error}"


def kept_data_note(name: str, address: str, archive: str, *, is_destroyed: bool) -> str:
    """Return a message on where an uninstall kept the data, with a recovery hint if destroyed."""
    note = f"{name}: its data stays on {address} in {archive}"
    if is_destroyed:
        return (
            f"{note}. {manual_page('troubleshooting')} explains how to recover the cluster from it"
        )
    return note
