"""The faults that happen to everybody. Each function causes one on machines, and the same one in the model.

It returns when the fault shows.
"""

from tests.engine.helpers.members import ETCDCTL, wait_until
from tests.soak.events import DAMAGE
from tests.soak.hosts import BALLAST, MAKE_READ_ONLY, WITH_SUDO, Hosts
from tests.walk import histories
from tests.walk.world import READ_ONLY, Machine, World

DATA = "/opt/etcd/data"
PUT_MEGABYTE = f"printf %01000000d | {ETCDCTL} put large"


def _run(hosts: Hosts, name: str, command: str) -> None:
    done = hosts.run(name, f"set -e; {command}")
    assert done.returncode == 0, done


def _wait_for(hosts: Hosts, name: str, condition: str) -> None:
    wait_until(f"{name}: {condition}", lambda: hosts.run(name, condition).returncode == 0)


def _wait_for_crash(hosts: Hosts, name: str) -> None:
    _wait_for(hosts, name, "systemctl show etcd -P SubState | grep auto-restart")


def _break_data(hosts: Hosts, name: str, command: str) -> None:
    _run(hosts, name, f"systemctl stop etcd; {command}; systemctl start --no-block etcd")
    _wait_for_crash(hosts, name)


def stopped(hosts: Hosts, world: World) -> None:
    _run(hosts, "m1", "systemctl stop etcd")
    world.machines["m1"].stop()


def frozen(hosts: Hosts, world: World) -> None:
    _run(hosts, "m3", "systemctl kill --signal=STOP etcd")
    world.machines["m3"].freeze()


def log_damaged(hosts: Hosts, world: World) -> None:
    _break_data(hosts, "m2", DAMAGE["log"])
    histories.damage_data(world, "m2")


def database_damaged(hosts: Hosts, world: World) -> None:
    _break_data(hosts, "m1", DAMAGE["database"])
    histories.damage_data(world, "m1")


def data_deleted(hosts: Hosts, world: World) -> None:
    _break_data(hosts, "m3", f"rm -r {DATA}/*")
    histories.delete_data(world, "m3")


def disk_rolled_back(hosts: Hosts, world: World) -> None:
    """The leader remembers an entry that the member has acknowledged, and that its log now lacks."""
    _run(hosts, "m2", f"systemctl stop etcd; cp -a {DATA}/member /root/older; systemctl start etcd")
    _break_data(hosts, "m2", f"rm -r {DATA}/member; mv /root/older {DATA}/member")
    histories.damage_data(world, "m2")


def disk_full(hosts: Hosts, world: World) -> None:
    """Machines share one disk, so m3 gets a small one in memory. No later fault boots m3 with its data."""
    small_disk = f"mount -t tmpfs -o size=200m,mode=700,uid=$(id -u etcd),gid=$(id -g etcd) tmpfs {DATA}"
    _run(hosts, "m3", f"systemctl stop etcd; mv {DATA}/member /root; {small_disk}; mv /root/member {DATA}")
    _run(hosts, "m3", f"echo tmpfs {DATA} tmpfs noauto >>/etc/fstab")
    # On a real disk, the unused end of the database takes no space. In memory, it does as soon as etcd maps it.
    _run(hosts, "m3", f"systemctl start etcd; fallocate --punch-hole -o 512K -l 32M {DATA}/member/snap/db")
    _run(hosts, "m3", f"! head -c 200M /dev/zero >{DATA}/{BALLAST}")
    _run(hosts, "m1", PUT_MEGABYTE)
    _wait_for_crash(hosts, "m3")
    world.machines["m3"].full = True


def database_full(hosts: Hosts, world: World) -> None:
    _run(hosts, "m1", f"for _ in $(seq 40); do {PUT_MEGABYTE} 2>&1 || break; done | grep 'space exceeded'")
    histories.fill_database(world)


def _break_logins(hosts: Hosts, world: World, fault: str, *names: str) -> None:
    for name in names:
        hosts.break_login(name, fault)
        world.machines[name].set_fault(fault)


def keys_rejected(hosts: Hosts, world: World) -> None:
    _break_logins(hosts, world, "rejects the key", "m2", "m3")


def sudo_rejected(hosts: Hosts, world: World) -> None:
    _break_logins(hosts, world, "rejects sudo", WITH_SUDO)


def connections_closed_and_stopped(hosts: Hosts, world: World) -> None:
    stopped(hosts, world)
    # The number of restarts remains from an earlier repair, if systemd was quicker than `pulumi up`.
    _run(hosts, "m1", "systemctl reset-failed etcd")
    world.machines["m1"].restarts = 0
    _break_logins(hosts, world, "closes connections", "m1")


def host_slow(hosts: Hosts, world: World) -> None:
    _break_logins(hosts, world, "is slow", "m3")


def disk_read_only(hosts: Hosts, world: World) -> None:
    _break_data(hosts, "m1", MAKE_READ_ONLY)
    world.machines["m1"].set_fault(READ_ONLY)


def host_off(hosts: Hosts, world: World) -> None:
    hosts.switch_off("m1")
    world.machines["m1"].power = "off"
    world.machines["m1"].stop()


def host_reinstalled(hosts: Hosts, world: World) -> None:
    hosts.reinstall("m3", new_key=True)
    world.machines["m3"] = Machine(key=world.machines["m3"].key + 1)


def host_lost(hosts: Hosts, world: World, name: str = "m2") -> None:
    hosts.switch_off(name, for_good=True)
    histories.lose_host(world, name)


def quorum_lost(hosts: Hosts, world: World) -> None:
    host_lost(hosts, world, "m2")
    host_lost(hosts, world, "m3")
    _wait_for(hosts, "m1", f"{ETCDCTL} endpoint status | grep 'no leader'")
