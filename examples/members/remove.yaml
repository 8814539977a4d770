# Two members fewer than in add.yaml: m4 leaves, then m5. etcd is uninstalled from both hosts. Their data stay, in a directory
# with the date in its name. To delete the data too, set `on_leave: delete_data` and run `pulumi up` before you remove members.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: <host key of m1>}
    m2: {kind: ssh, address: 10.30.0.12, host_key: <host key of m2>}
    m3: {kind: ssh, address: 10.30.0.13, host_key: <host key of m3>}
