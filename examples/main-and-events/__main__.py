"""Two clusters for one Kubernetes: its events get their own. docs/component.md explains it.

The stack's configuration has `release`, and the members of each cluster in `main` and `events`:

    pulumi config set --path main.m1.kind ssh
    pulumi config set --path main.m1.address 10.20.0.11
    pulumi config set --path main.m1.host_key 'ssh-ed25519 AAAA...'
"""

import pulumi

from etcd_cluster import Cluster, exit_on_error

config = pulumi.Config()
release = config.require_object("release")

with exit_on_error():
    main = Cluster(
        "main",
        release=release,
        members=config.require_object("main"),
        opts=pulumi.ResourceOptions(protect=True),
    )
    events = Cluster(
        "events",
        release=release,
        members=config.require_object("events"),
        certificates={"clients": []},
    )

servers = main.endpoints.apply(",".join)
overrides = events.endpoints.apply(";".join)
flags = [
    pulumi.Output.concat("--etcd-servers=", servers),
    pulumi.Output.concat("--etcd-servers-overrides=/events#", overrides),
]
pulumi.export("apiserver_flags", flags)

# An API server has only one --etcd-cafile, --etcd-certfile and --etcd-keyfile for both clusters.
files = main.client_for_both("apiserver", events)
pulumi.export("apiserver_cafile", files["ca_certificate"])
pulumi.export("apiserver_certfile", files["certificate"])
pulumi.export("apiserver_keyfile", files["key"])
