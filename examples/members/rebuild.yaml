# m1 gets new data on the same host, because its `rebuild` is raised: m1 leaves the cluster, and joins again without data.
config:
  etcd-cluster:name: prod
  etcd-cluster:release: {version: 3.6.18, directory: releases/3.6.18}
  etcd-cluster:members:
    m1: {kind: ssh, address: 10.30.0.11, host_key: <host key of m1>, rebuild: 1}
    m2: {kind: ssh, address: 10.30.0.12, host_key: <new host key of m2>}
    m4: {kind: ssh, address: 10.30.0.14, host_key: <host key of m4>}
