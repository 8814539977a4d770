"""Machines of another provider, and a cluster on them. docs/component.md explains it.

The stack's configuration has `release`, and `machines` with the image of each member:

    pulumi config set --path release.version 3.6.18
    pulumi config set --path release.archive etcd-v3.6.18-linux-amd64.tar.gz
    pulumi config set --path machines.m1 debian-12
"""

import shlex

import pulumi
import pulumi_command as command
import pulumi_tls as tls

from etcd_cluster import Cluster, SshMemberArgs, exit_on_error

config = pulumi.Config()
login = tls.PrivateKey("login", algorithm="ED25519")


def create_machine(name: str, image: str) -> SshMemberArgs:
    """Few providers report the host key of a machine. So cloud-init gets one from this program."""
    host_key = tls.PrivateKey(f"{name}-host-key", algorithm="ED25519")
    cloud_config = {
        "disable_root": False,
        "ssh_authorized_keys": [login.public_key_openssh],
        "ssh_keys": {
            "ed25519_private": host_key.private_key_openssh,
            "ed25519_public": host_key.public_key_openssh,
        },
        "packages": ["nftables"],
    }
    # Write the VM of your provider in place of this resource. `./vm` stands for a program of your
    # own, which reads the user data and prints {"id": "...", "address": "..."}.
    vm = command.local.Command(
        f"{name}-vm",
        create=shlex.join(["./vm", "create", name, image]),
        delete=shlex.join(["./vm", "delete", name]),
        stdin=pulumi.Output.concat("#cloud-config\n", pulumi.Output.json_dumps(cloud_config)),
        triggers=[image],
        opts=pulumi.ResourceOptions(delete_before_replace=True),
    )
    printed = pulumi.Output.json_loads(vm.stdout)
    return {
        "kind": "ssh",
        "address": printed["address"],
        "host_key": host_key.public_key_openssh,
        "machine_id": printed["id"],
    }


machines = config.require_object("machines")
with exit_on_error():
    cluster = Cluster(
        "main",
        release=config.require_object("release"),
        members={name: create_machine(name, image) for name, image in machines.items()},
        ssh={"private_key": login.private_key_openssh},
    )
pulumi.export("endpoints", cluster.endpoints)
pulumi.export("etcdctl", cluster.etcdctl)
