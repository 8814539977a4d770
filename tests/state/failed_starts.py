"""Ways in which etcd fails to start.

tests/engine/diagnosis/test_failed_starts.py causes them, and records their journals.
"""

from pathlib import Path
from typing import NamedTuple

JOURNALS = Path(__file__).with_name("journals")
UNIT_FILE = "/run/systemd/system/etcd.service.d/fault.conf"
OVERWRITE = "yes | dd conv=notrunc,nocreat bs=1"
SMALL_DISK = "mount -t tmpfs -o size=$(du -sk /root/sound/data | cut -f1)k,uid=$(id -u etcd),mode=700 tmpfs data"
# Otherwise etcd 3.5 starts, and ends when it needs its next log file.
NO_INODES = "mount -o remount,nr_inodes=$(df --output=iused data | tr -dc 0-9) data"


class FailedStart(NamedTuple):
    fault: str  # commands in /opt/etcd
    in_journal: str  # a pattern for the cause, if only the journal is known
    on_host: str = ""  # the same with the facts of the host, if that is another one


def in_unit(line: str) -> str:
    return f"mkdir -p $(dirname {UNIT_FILE}); printf '[Service]\\n{line}\\n' >{UNIT_FILE}; systemctl daemon-reload"


def other_program(command: str, is_ready: str) -> str:
    return f"systemd-run --quiet --unit other {command}; until {is_ready}; do sleep 0.1; done"


FAILED_STARTS = {
    "database of root": FailedStart(
        "chown root: data/member/snap/db",
        "cannot open /opt/etcd/data/member/snap/db",
        "does not own /opt/etcd/data/member/snap/db",
    ),
    "log not readable": FailedStart("chmod 0 data/member/wal/*.wal", "cannot open /opt/etcd/data/member/wal/"),
    "key not readable": FailedStart("chmod 0 ssl/peer.key", "cannot open /opt/etcd/ssl/peer.key"),
    "program not executable": FailedStart("chmod a-x current/bin/etcd", "cannot open /opt/etcd/current/bin/etcd"),
    "certificate overwritten": FailedStart(
        "echo no >ssl/peer.crt", "failed to find any PEM data", "files were changed"
    ),
    "settings not valid": FailedStart("echo 'a: [' >>cfg/etcd.yml", "error converting YAML", "files were changed"),
    "port in use": FailedStart(
        other_program("systemd-socket-activate -l 0.0.0.0:2380 true", "ss -ltn | grep -q :2380"),
        "another program uses the port 2380",
    ),
    "address missing": FailedStart(
        r"sed -i '/^listen-peer/s|//.*:|//192.0.2.1:|' cfg/etcd.yml", "does not have the address 192.0.2.1"
    ),
    "log locked": FailedStart(
        other_program(
            """python3 -c 'import fcntl, sys, time; f = open(sys.argv[1], "a"); fcntl.lockf(f, 2); time.sleep(99)'"""
            " $PWD/data/member/wal/*.wal",
            "lslocks | grep -q python3",
        ),
        "another program has locked its data",
    ),
    "disk full": FailedStart(
        f"{SMALL_DISK}; cp -a /root/sound/data/member data; ! cat /dev/zero >data/ballast; {NO_INODES}",
        "the disk of /opt/etcd/data is full",
    ),
    "disk read-only": FailedStart("mount -o bind,ro data data", "/opt/etcd/data is read-only"),
    "too few open files": FailedStart(in_unit("LimitNOFILE=12"), "too many open files|file descriptor limit"),
    "too little memory": FailedStart(in_unit("LimitDATA=60M"), "too little memory"),
    "log damaged": FailedStart(f"{OVERWRITE} of=$(echo data/member/wal/*.wal) seek=24 count=64", "is damaged"),
    "database damaged": FailedStart(f"{OVERWRITE} of=data/member/snap/db count=8192", "is damaged"),
}
