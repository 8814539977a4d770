"""The machines of a walk, and what has happened to them."""

import hashlib
import subprocess
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path

from etcd_cluster.ssh.script import LOCK
from tests.engine.conftest import Machines, lab
from tests.engine.helpers.members import fresh
from tests.engine.helpers.stack import PROJECT

REJECTED = 150  # a heartbeat interval in milliseconds with which etcd does not start on these hosts
# Without timers, only commands change the store. So a refusal that changes it can be seen.
# `status` reports drop-ins in /etc as changed files.
PREPARE = f"""
mkdir -p /usr/local/lib/systemd/system && cd /usr/local/lib/systemd/system
mkdir -p etcd.service.d etcd-backup.service.d etcd-drill.service.d
printf '[Unit]\\nConditionPathExists=/never\\n' | tee etcd-backup.service.d/soak.conf >etcd-drill.service.d/soak.conf
cat >etcd.service.d/soak.conf <<END
[Service]
ExecStartPre=+/bin/sh -c "! grep -qx heartbeat-interval:.{REJECTED} /opt/etcd/current/cfg/etcd.yml"
END
"""
# For each fault of the SSH login, the command that causes it. etcd does not notice any of them.
BREAK_LOGIN = {
    "rejects the key": "for home in /root /home/admin; do mv $home/.ssh/authorized_keys $home/.ssh/removed; done",
    "rejects sudo": "chmod u-s /usr/bin/sudo",
    "closes connections": "systemctl stop ssh && systemd-run -u closer systemd-socket-activate -l 22 --accept true",
    "is slow": "echo 'sleep 22' >/etc/ssh/sshrc",  # limits.observe is 20 s
}
REPAIR_LOGIN = """
for home in /root /home/admin; do mv $home/.ssh/removed $home/.ssh/authorized_keys; done
chmod u+s /usr/bin/sudo; rm /etc/ssh/sshrc; systemctl stop closer; systemctl reset-failed closer; systemctl start ssh
"""
WITH_SUDO = "m2"  # the other members log in as root
MAKE_READ_ONLY = "mount --rbind /opt /opt && mount -o remount,bind,ro /opt"
MAKE_WRITABLE = "umount --recursive --lazy /opt"
BALLAST = "ballast"  # the file that fills a disk
WATCHED = ("opt/etcd", "etc/systemd/system", "etc/hosts")
VOLATILE = ("/data/member/", "/backup/cache", "/restic.log", "/locks/")
LARGE = 1 << 20  # bytes. Of larger files, only the size is compared


class Hosts:
    """A set of machines. Each name of a member has one of them, at first the one with the same name."""

    def __init__(self, machines: Machines) -> None:
        self.machines = machines
        self.folder = PROJECT / ".lab/machines" / machines.name
        self.names = tuple(machine["name"] for machine in machines.machines)
        self._machine = {name: name for name in self.names}
        self.off: set[str] = set()
        self.lost: set[str] = set()  # they stay off until they are reinstalled
        self.without_login: set[str] = set()
        for name in self.names:
            machines.run(name, PREPARE)

    def member(self, name: str) -> dict[str, str]:
        """The configuration of a member on this machine, with the key that the machine has now."""
        member: dict[str, str] = self.machines.config("")["members"][self._machine[name]]
        return member | {"user": "admin"} if name == WITH_SUDO else member

    def run(self, name: str, command: str) -> subprocess.CompletedProcess[str]:
        return replace(self.machines, by_console=name in self.without_login).attempt(self._machine[name], command)

    def wait_for_scripts(self) -> None:
        """A host finishes the script of a killed command. Its changes are not those of the next command."""
        for name in {*self.names} - self.off:
            self.run(name, f"[ ! -e {LOCK} ] || flock -w 60 {LOCK} true")

    def break_login(self, name: str, fault: str) -> None:
        self.run(name, BREAK_LOGIN[fault])
        self.without_login.add(name)

    def repair_login(self, name: str) -> None:
        self.run(name, REPAIR_LOGIN)
        self.without_login.discard(name)

    def switch_off(self, name: str, *, for_good: bool = False) -> None:
        self._lab("kill", self._machine[name])
        self.off.add(name)
        if for_good:
            self.lost.add(name)

    def switch_on(self, name: str) -> None:
        self._lab("start", self._machine[name])
        self.off.discard(name)

    def reinstall(self, name: str, *, new_key: bool) -> None:
        self._lab("wipe", self._machine[name], *["--new-host-key"] * new_key)
        self.machines = fresh(self.machines)
        self.machines.run(self._machine[name], PREPARE)
        self.off.discard(name)
        self.lost.discard(name)
        self.without_login.discard(name)

    def replace(self, name: str, spare: Collection[str]) -> None:
        """Gives the member the machine of a spare name. Without one, the new machine has the address of the old one."""
        self.switch_off(name, for_good=True)
        if other := min(set(spare) - self.lost, default=None):
            self._machine[name], self._machine[other] = self._machine[other], self._machine[name]
            self.off.add(other)
            self.lost.add(other)
        self.reinstall(name, new_key=True)

    def places(self) -> list[Path]:
        """What the program can change on the hosts and in the store. `upper` has what differs from the image."""
        on_hosts = [self.folder / name / "upper" / path for name in self.names for path in WATCHED]
        return [*on_hosts, self.folder / "shared"]

    def _lab(self, *arguments: str) -> None:
        lab("machines", *arguments, "--set", self.machines.name)


def contents(places: list[Path]) -> dict[str, str]:
    """A checksum of each file and link, without those that etcd and restic change when nobody asks for a change."""
    paths = [path for place in places for path in (place, *place.rglob("*"))]
    lasting = [path for path in paths if not any(part in str(path) for part in VOLATILE)]
    return {str(path): checksum for path in lasting if (checksum := _checksum(path))}


def _checksum(path: Path) -> str:
    if path.is_symlink():
        return str(path.readlink())
    if not path.is_file():
        return "directory" if path.is_dir() and path.parent.name == "data" else ""
    size = path.stat().st_size
    return str(size) if size > LARGE else hashlib.sha256(path.read_bytes()).hexdigest()
