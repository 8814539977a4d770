"""`vacate`: uninstalls etcd from the host of a member. It works without a running cluster."""

from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.errors import UnreachableError
from etcd_cluster.operations.plan.refusals import FOREIGN
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.ssh.auth import OTHER_HOST_KEY
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import ByHand, OnHost, way

STOP_UNITS = (
    "systemctl disable --now etcd etcd-firewall $(cd /etc/systemd/system && ls etcd-*.timer)"
)
KEEP = "move /opt/etcd/data and /opt/etcd/snapshots to a safe place outside of /opt/etcd"
DELETE = (
    "delete the files of these units in /etc/systemd/system, /opt/etcd, /usr/local/bin/etcdctl, and the etcd-cluster "
    "block in /etc/hosts"
)


async def uninstall_etcd(name: str, desired: Desired, hosts: Hosts) -> None:
    """Returns when etcd is uninstalled, or when the host is unreachable.

    An unreachable host may be gone for good, so it causes a warning that lists the remaining files. A host that answers
    but rejects the login or the connection still exists: that is an error.
    """
    kept = "delete" if desired.on_leave == "delete_data" else "keep"
    print_progress(
        f"{name}: uninstall etcd and {'delete' if kept == 'delete' else 'keep'} its data"
    )
    try:
        await hosts.lock([name])
        script = Script(
            "uninstall",
            {"DATA": kept, "TOKEN_PREFIX": desired.token_prefix, "MEMBER": name},
            parts=("free_space",),
        )
        other = (await hosts.run(name, script)).strip()
        if other:
            now = f"{name}: the member on this host is {other} now, so etcd was not uninstalled"
            print_progress(f"{name} {FOREIGN}" if other == "foreign" else now)
    except UnreachableError as error:
        if error.exists:
            fix = "Correct the user and ssh.private_key in the configuration, or allow this login on the host. "
            words = f"{error.reason}. {fix if error.refused else ''}Then run the command again"
            raise UnreachableError(name, words, refused=error.refused, exists=True) from None
        warn(
            _other_machine(name) if error.reason == OTHER_HOST_KEY else _left_behind(error, desired)
        )


def _other_machine(name: str) -> str:
    """No commands: after a reinstallation, the machine at this address gets the new member in the same run."""
    return (
        f"{name}: the machine at this address has another SSH host key now, so nothing was uninstalled there. If the "
        f"former machine or its disk still exists, it has the keys and the data of {name}"
    )


def _left_behind(error: UnreachableError, desired: Desired) -> str:
    names = (error.name,)
    stop = OnHost(members=names, command=STOP_UNITS)
    keep = (
        [ByHand(task="keep_data", words=KEEP, members=names)]
        if desired.on_leave == "keep_data"
        else []
    )
    delete = ByHand(task="delete_installation", words=DELETE, members=names)
    problem = f"{error}. etcd was not uninstalled from this host, and the host still has the keys of {error.name}"
    return problem_with_fix(problem, [way(stop, *keep, delete, when="the host comes back")])
