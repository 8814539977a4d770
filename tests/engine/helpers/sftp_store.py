"""A machine as SFTP server for backups."""

from dataclasses import replace
from pathlib import Path

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import Stack

STORE = "m4"
REPOSITORY = "/home/keeper/etcd"
# Creates the user `keeper`, whose private key is /root/keeper.
CREATE_USER = """
useradd --create-home --shell /bin/sh keeper
install -d -m 0700 -o keeper /home/keeper/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/keeper
install -m 0600 -o keeper /root/keeper.pub /home/keeper/.ssh/authorized_keys
"""


def stack_with_store(name: str, folder: Path, machines: Machines) -> Stack:
    """Return a stack whose backups go to the last machine, with the others as members. It has no secrets yet."""
    *members, store = machines.machines
    backup = {
        "store": f"sftp:keeper@{store['address']}:{REPOSITORY}",
        "host_key": store["host_key"],
        "restic": {"archive": ".cache/restic-14/restic.deb"},
    }
    return Stack(name, folder, replace(machines, machines=tuple(members)).config("test", backup=backup))
