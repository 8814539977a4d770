"""The program `./vm` of examples/own-machines. Its VMs are container machines that nothing has used yet.

`free/NAME-IMAGE` has the address for a VM. `deleted` gets what is left of etcd on each deleted VM.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

MACHINES = Path("machines")  # a link to the folder of the set


def run_on(address: str, command: str, stdin: str = "") -> str:
    options = ["-F", "none", "-i", MACHINES / "id_ed25519", "-o", f"UserKnownHostsFile={MACHINES}/known_hosts"]
    argv = ["ssh", *options, "-o", "BatchMode=yes", f"root@{address}", command]
    return subprocess.run(argv, input=stdin, stdout=subprocess.PIPE, text=True, check=True).stdout


def create(name: str, image: str) -> None:
    """Does what cloud-init does with the user data."""
    user_data = json.loads(sys.stdin.read().removeprefix("#cloud-config"))
    address = Path("free", f"{name}-{image}").read_text()
    with (MACHINES / "known_hosts").open("a") as known_hosts:
        known_hosts.write(f"{address} {user_data['ssh_keys']['ed25519_public']}")
    run_on(address, "cat >>.ssh/authorized_keys", user_data["ssh_authorized_keys"][0])
    install = "cat >/etc/ssh/ssh_host_ed25519_key && rm -f /etc/ssh/ssh_host_ed25519_key.pub && systemctl reload ssh"
    run_on(address, install, user_data["ssh_keys"]["ed25519_private"])
    sys.stdout.write(json.dumps({"id": f"{name}-{image}", "address": address}))


def delete(_name: str) -> None:
    vm = json.loads(os.environ["PULUMI_COMMAND_STDOUT"])
    left = run_on(vm["address"], "ls /opt/etcd; systemctl is-active etcd; true").split()
    with Path("deleted").open("a") as log:
        log.write(f"{vm['id']}: {' '.join(left)}\n")


if __name__ == "__main__":
    {"create": create, "delete": delete}[sys.argv[1]](*sys.argv[2:])
